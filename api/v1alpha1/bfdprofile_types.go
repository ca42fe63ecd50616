package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// BFDProfile has the parameters with which BFD monitors the path to a router
// (RFC 5880). BGPPeers refer to it in spec.bfdProfile.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:scope=Cluster,shortName=bfdprofile,categories=fairlead
// +kubebuilder:printcolumn:name="Receive ms",type=integer,JSONPath=`.spec.receiveInterval`
// +kubebuilder:printcolumn:name="Transmit ms",type=integer,JSONPath=`.spec.transmitInterval`
// +kubebuilder:printcolumn:name="Multiplier",type=integer,JSONPath=`.spec.detectMultiplier`
// +kubebuilder:printcolumn:name="Passive",type=boolean,JSONPath=`.spec.passiveMode`,priority=1
// +kubebuilder:printcolumn:name="Minimum TTL",type=integer,JSONPath=`.spec.minimumTTL`,priority=1
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type BFDProfile struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec defines the timing and the mode.
	//
	// +optional
	// +kubebuilder:default={}
	Spec BFDProfileSpec `json:"spec,omitempty"`
}

// BFDProfileSpec defines the timing and the mode of BFD sessions.
type BFDProfileSpec struct {
	// receiveInterval is the minimum interval between received packets that this
	// side supports, in milliseconds, 10 to 60000 (RFC 5880, 4.1: Required Min RX
	// Interval). Default: 300.
	//
	// +optional
	// +kubebuilder:default=300
	// +kubebuilder:validation:Minimum=10
	// +kubebuilder:validation:Maximum=60000
	ReceiveInterval int32 `json:"receiveInterval,omitempty"`

	// transmitInterval is the minimum interval between packets that this side
	// sends, in milliseconds, 10 to 60000 (RFC 5880, 4.1: Desired Min TX Interval).
	// Default: 300.
	//
	// +optional
	// +kubebuilder:default=300
	// +kubebuilder:validation:Minimum=10
	// +kubebuilder:validation:Maximum=60000
	TransmitInterval int32 `json:"transmitInterval,omitempty"`

	// echoReceiveInterval allows a router on the same IPv4 network to send echo packets,
	// which the node's kernel forwards back, at this minimum interval in milliseconds, 10
	// to 60000 (RFC 5880, 4.1: Required Min Echo RX Interval). Default: no echo packets.
	//
	// +optional
	// +kubebuilder:validation:Minimum=10
	// +kubebuilder:validation:Maximum=60000
	EchoReceiveInterval int32 `json:"echoReceiveInterval,omitempty"`

	// detectMultiplier is the number of consecutive missing packets after which the
	// path is down, 2 to 255 (RFC 5880, 4.1: Detect Mult). Default: 3.
	//
	// +optional
	// +kubebuilder:default=3
	// +kubebuilder:validation:Minimum=2
	// +kubebuilder:validation:Maximum=255
	DetectMultiplier int32 `json:"detectMultiplier,omitempty"`

	// passiveMode sends no packets until the router's first packet has arrived (RFC
	// 5880, 6.1). Default: false.
	//
	// +optional
	PassiveMode bool `json:"passiveMode,omitempty"`

	// minimumTTL is the minimum TTL, or hop limit, of packets that are accepted from
	// a router several hops away, 1 to 254 (RFC 5883, 5). For a router on the same
	// network it is always 255 (RFC 5881, 5). Default: 254.
	//
	// +optional
	// +kubebuilder:default=254
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=254
	MinimumTTL int32 `json:"minimumTTL,omitempty"`

	// authentication signs and verifies all packets (RFC 5880, 6.7). The router needs the
	// same type, key ID and password. Default: none.
	//
	// +optional
	Authentication *BFDAuthentication `json:"authentication,omitempty"`
}

// BFDAuthentication is the key of BFD sessions.
type BFDAuthentication struct {
	// type is the algorithm. The meticulous ones also refuse copies of the last packet.
	// Default: MeticulousKeyedSHA1.
	//
	// +optional
	// +kubebuilder:default=MeticulousKeyedSHA1
	// +kubebuilder:validation:Enum=KeyedMD5;MeticulousKeyedMD5;KeyedSHA1;MeticulousKeyedSHA1
	Type string `json:"type,omitempty"`

	// keyID is the number of the key in the router, 0 to 255.
	//
	// +required
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=255
	KeyID int32 `json:"keyID"`

	// passwordSecret is the Secret with the password: at most 16 bytes for MD5, and 20
	// for SHA-1.
	//
	// +required
	PasswordSecret PasswordSecret `json:"passwordSecret"`
}

// BFDProfileList is a list of profiles.
//
// +kubebuilder:object:root=true
type BFDProfileList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []BFDProfile `json:"items"`
}
