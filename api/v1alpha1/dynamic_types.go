package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// PrefixFrom derives addresses from the global IPv6 prefixes (2000::/3) of an
// interface of the nodes.
//
// +kubebuilder:validation:XValidation:rule=`has(self.subnetID) == has(self.minLength)`,message="subnetID numbers the networks in a prefix of minLength bits; write both or neither"
// +kubebuilder:validation:XValidation:rule=`!has(self.subnetID) || !has(self.minLength) || self.minLength < 48 || self.minLength > 63 || self.subnetID < [65536, 32768, 16384, 8192, 4096, 2048, 1024, 512, 256, 128, 64, 32, 16, 8, 4, 2][self.minLength - 48]`,message="a prefix of minLength bits does not have that many networks; write a lower subnetID",fieldPath=".subnetID"
type PrefixFrom struct {
	// interface is the name, or a pattern for the name, of the interface with the
	// prefix. Default: the interface of the IPv6 default route.
	//
	// +optional
	Interface InterfacePattern `json:"interface,omitempty"`

	// nodeSelector selects the nodes whose prefixes count. Default: all nodes.
	//
	// +optional
	NodeSelector *LabelSelector `json:"nodeSelector,omitempty"`

	// minLength is the length of the prefix that the provider delegates: so many bits of
	// the nodes' prefix are kept, and subnetID follows them. Example: 56.
	//
	// +optional
	// +kubebuilder:validation:Minimum=48
	// +kubebuilder:validation:Maximum=63
	MinLength int32 `json:"minLength,omitempty"`

	// subnetID selects another /64 of the delegated prefix than that of the nodes, for
	// addresses that are advertised by BGP. Example: 16.
	//
	// +optional
	// +kubebuilder:validation:Minimum=0
	SubnetID *int32 `json:"subnetID,omitempty"`

	// range has the last 64 bits of the first and of the last address. Example:
	// "::1000-::1fff".
	//
	// +required
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:XValidation:rule=`self.matches('^:(:[0-9a-fA-F]{1,4}){1,4}-:(:[0-9a-fA-F]{1,4}){1,4}$')`,messageExpression=`'"' + self + '" is not a range of interface IDs; write the first and the last address without the prefix, like "::1000-::1fff"'`
	Range string `json:"range"`
}

// PoolPrefix is a network that follows from spec.prefixFrom.
type PoolPrefix struct {
	// prefix is the network. Example: "2001:db8:0:1::/64".
	//
	// +required
	Prefix string `json:"prefix"`

	// state is Preferred if every Service of the pool has an address in the network,
	// Deprecated while Services keep those that they have, and Expired afterwards.
	//
	// +required
	State PrefixState `json:"state"`

	// since is when the network entered this state.
	//
	// +optional
	Since metav1.Time `json:"since,omitzero"`
}

// PrefixState is the state of a prefix (RFC 4862, 5.5.4).
//
// +kubebuilder:validation:Enum=Preferred;Deprecated;Expired
type PrefixState string

// The states of a prefix.
const (
	PrefixPreferred  PrefixState = "Preferred"
	PrefixDeprecated PrefixState = "Deprecated"
	PrefixExpired    PrefixState = "Expired"
)

// DHCP configures the leases of a pool.
type DHCP struct {
	// subnets are the networks in which addresses are leased, one for each family. They
	// select the interfaces of the nodes, and offers of other addresses are ignored.
	// Example: ["192.168.1.0/24"].
	//
	// +required
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=2
	// +kubebuilder:validation:items:MaxLength=49
	// +kubebuilder:validation:XValidation:rule=`self.all(s, isCIDR(s))`,message="a subnet is not in CIDR notation; write one like 192.168.1.0/24"
	// +kubebuilder:validation:XValidation:rule=`self.size() < 2 || self[0].contains(':') != self[1].contains(':')`,message="both subnets are of one family; create a pool for each"
	Subnets []string `json:"subnets"`

	// maxLeases limits the leases of each family, so that Services cannot use up the
	// addresses of the DHCP server. Default: 16.
	//
	// +optional
	// +kubebuilder:default=16
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=256
	MaxLeases int32 `json:"maxLeases,omitempty"`
}

// PoolLease is a DHCP lease of a pool.
type PoolLease struct {
	// clientID is the MAC address by which the DHCP server knows the lease, whichever
	// node holds it. Example: "02:5c:11:9e:40:07".
	//
	// +required
	ClientID string `json:"clientID"`

	// family is the IP family of the address.
	//
	// +required
	Family IPFamily `json:"family"`

	// address is the leased address; absent until a server has answered.
	//
	// +optional
	Address string `json:"address,omitempty"`

	// replaces is the former address, if the server has changed it.
	//
	// +optional
	Replaces string `json:"replaces,omitempty"`

	// releasing says that the address is not assigned any more, and is about to be released.
	//
	// +optional
	Releasing bool `json:"releasing,omitempty"`
}
