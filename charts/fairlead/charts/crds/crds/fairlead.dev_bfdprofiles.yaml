---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    fairlead.dev/checksum: "34bf1bf51df8de4b1f0ed00bfbe05c61bb827f7fe83b961e78d17827fc8c682d"
    helm.sh/resource-policy: keep
    controller-gen.kubebuilder.io/version: v0.22.0
  name: bfdprofiles.fairlead.dev
spec:
  group: fairlead.dev
  names:
    categories:
    - fairlead
    kind: BFDProfile
    listKind: BFDProfileList
    plural: bfdprofiles
    shortNames:
    - bfdprofile
    singular: bfdprofile
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.receiveInterval
      name: Receive ms
      type: integer
    - jsonPath: .spec.transmitInterval
      name: Transmit ms
      type: integer
    - jsonPath: .spec.detectMultiplier
      name: Multiplier
      type: integer
    - jsonPath: .spec.passiveMode
      name: Passive
      priority: 1
      type: boolean
    - jsonPath: .spec.minimumTTL
      name: Minimum TTL
      priority: 1
      type: integer
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          BFDProfile has the parameters with which BFD monitors the path to a router
          (RFC 5880). BGPPeers refer to it in spec.bfdProfile.
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          kind:
            description: |-
              Kind is a string value representing the REST resource this object represents.
              Servers may infer this from the endpoint the client submits requests to.
              Cannot be updated.
              In CamelCase.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
            type: string
          metadata:
            type: object
          spec:
            default: {}
            description: spec defines the timing and the mode.
            properties:
              authentication:
                description: |-
                  authentication signs and verifies all packets (RFC 5880, 6.7). The router needs the
                  same type, key ID and password. Default: none.
                properties:
                  keyID:
                    description: keyID is the number of the key in the router, 0 to
                      255.
                    format: int32
                    maximum: 255
                    minimum: 0
                    type: integer
                  passwordSecret:
                    description: |-
                      passwordSecret is the Secret with the password: at most 16 bytes for MD5, and 20
                      for SHA-1.
                    properties:
                      key:
                        default: password
                        description: |-
                          key is the key in the Secret whose value is the password. Default:
                          "password".
                        maxLength: 253
                        type: string
                        x-kubernetes-validations:
                        - messageExpression: '''"'' + self + ''" cannot be a key of
                            a Secret; write letters, digits, "-", "_" and "."'''
                          rule: self.matches('^[-._A-Za-z0-9]+$')
                      name:
                        description: name is the Secret's name.
                        maxLength: 253
                        type: string
                        x-kubernetes-validations:
                        - messageExpression: '''"'' + self + ''" cannot be the name
                            of an object; write the one in its metadata.name, of lower-case
                            letters, digits, "-" and "."'''
                          rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                    required:
                    - name
                    type: object
                  type:
                    default: MeticulousKeyedSHA1
                    description: |-
                      type is the algorithm. The meticulous ones also refuse copies of the last packet.
                      Default: MeticulousKeyedSHA1.
                    enum:
                    - KeyedMD5
                    - MeticulousKeyedMD5
                    - KeyedSHA1
                    - MeticulousKeyedSHA1
                    type: string
                required:
                - keyID
                - passwordSecret
                type: object
              detectMultiplier:
                default: 3
                description: |-
                  detectMultiplier is the number of consecutive missing packets after which the
                  path is down, 2 to 255 (RFC 5880, 4.1: Detect Mult). Default: 3.
                format: int32
                maximum: 255
                minimum: 2
                type: integer
              echoReceiveInterval:
                description: |-
                  echoReceiveInterval allows a router on the same IPv4 network to send echo packets,
                  which the node's kernel forwards back, at this minimum interval in milliseconds, 10
                  to 60000 (RFC 5880, 4.1: Required Min Echo RX Interval). Default: no echo packets.
                format: int32
                maximum: 60000
                minimum: 10
                type: integer
              minimumTTL:
                default: 254
                description: |-
                  minimumTTL is the minimum TTL, or hop limit, of packets that are accepted from
                  a router several hops away, 1 to 254 (RFC 5883, 5). For a router on the same
                  network it is always 255 (RFC 5881, 5). Default: 254.
                format: int32
                maximum: 254
                minimum: 1
                type: integer
              passiveMode:
                description: |-
                  passiveMode sends no packets until the router's first packet has arrived (RFC
                  5880, 6.1). Default: false.
                type: boolean
              receiveInterval:
                default: 300
                description: |-
                  receiveInterval is the minimum interval between received packets that this
                  side supports, in milliseconds, 10 to 60000 (RFC 5880, 4.1: Required Min RX
                  Interval). Default: 300.
                format: int32
                maximum: 60000
                minimum: 10
                type: integer
              transmitInterval:
                default: 300
                description: |-
                  transmitInterval is the minimum interval between packets that this side
                  sends, in milliseconds, 10 to 60000 (RFC 5880, 4.1: Desired Min TX Interval).
                  Default: 300.
                format: int32
                maximum: 60000
                minimum: 10
                type: integer
            type: object
        type: object
    served: true
    storage: true
    subresources: {}
