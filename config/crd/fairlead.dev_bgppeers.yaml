---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.22.0
  name: bgppeers.fairlead.dev
spec:
  group: fairlead.dev
  names:
    categories:
    - fairlead
    kind: BGPPeer
    listKind: BGPPeerList
    plural: bgppeers
    shortNames:
    - bgppeer
    singular: bgppeer
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.peerAddress
      name: Address
      type: string
    - jsonPath: .spec.interface
      name: Interface
      type: string
    - jsonPath: .spec.myASN
      name: My ASN
      type: integer
    - jsonPath: .spec.peerASN
      name: Peer ASN
      type: integer
    - jsonPath: .status.sessionsEstablished
      name: Established
      type: integer
    - jsonPath: .status.sessionsWanted
      name: Wanted
      type: integer
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      priority: 1
      type: string
    - jsonPath: .spec.defaultGateway
      name: Default Gateway
      priority: 1
      type: string
    - jsonPath: .spec.dynamicASN
      name: Dynamic ASN
      priority: 1
      type: string
    - jsonPath: .spec.bfdProfile
      name: BFD
      priority: 1
      type: string
    - jsonPath: .spec.holdTime
      name: Hold
      priority: 1
      type: string
    - jsonPath: .spec.vrf
      name: VRF
      priority: 1
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: BGPPeer is a router with which the nodes have BGP sessions (RFC
          4271).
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
            description: spec defines the router's address and the parameters of the
              sessions.
            properties:
              bfdProfile:
                description: |-
                  bfdProfile is the name of the BFDProfile that monitors the path to the router
                  (RFC 5880). Default: no BFD.
                maxLength: 253
                type: string
                x-kubernetes-validations:
                - messageExpression: '''"'' + self + ''" cannot be the name of an
                    object; write the one in its metadata.name, of lower-case letters,
                    digits, "-" and "."'''
                  rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
              connectTime:
                default: 10s
                description: |-
                  connectTime is the time between attempts to connect (RFC 4271, 8:
                  ConnectRetryTime), 1 s to 65535 s, whole seconds. Default: "10s".
                maxLength: 16
                type: string
                x-kubernetes-validations:
                - messageExpression: '''"%s" is not a whole number of seconds; write
                    one like "90s", "1m30s" or "2h"''.format([self])'
                  rule: self.matches('^([0-9]{1,4}h)?([0-9]{1,5}m)?([0-9]{1,6}s)?$')
                    && self != ""
                - messageExpression: '''"%s" is out of range; write "1s" to "65535s"''.format([self])'
                  rule: '!(self.matches(''^([0-9]{1,4}h)?([0-9]{1,5}m)?([0-9]{1,6}s)?$'')
                    && self != "") || duration(self) >= duration(''1s'') && duration(self)
                    <= duration(''65535s'')'
              defaultGateway:
                description: |-
                  defaultGateway makes the gateway of each node's default route of this family its
                  router: IPv4 or IPv6. Set one of peerAddress, interface, defaultGateway and listenRange.
                enum:
                - IPv4
                - IPv6
                type: string
              dynamicASN:
                description: |-
                  dynamicASN takes the router's AS number from its OPEN message: internal
                  accepts only myASN, external any other. Set either peerASN or dynamicASN.
                enum:
                - internal
                - external
                type: string
              ebgpMultiHop:
                description: |-
                  ebgpMultiHop allows an external router to be more than one hop away.
                  Default: false.
                type: boolean
              families:
                description: |-
                  families are the IP families of the routes that are advertised to the router. Set
                  it if the router accepts one family in each session. Example: ["IPv4"]. Default:
                  both.
                items:
                  description: 'IPFamily is an IP family: IPv4 or IPv6.'
                  enum:
                  - IPv4
                  - IPv6
                  type: string
                maxItems: 2
                type: array
                x-kubernetes-list-type: set
              gracefulRestart:
                default: true
                description: |-
                  gracefulRestart requests that the router keeps the routes while the speaker
                  restarts (RFC 4724), so that an upgrade loses no packets. Default: true.
                type: boolean
              holdTime:
                default: 90s
                description: |-
                  holdTime is the proposed hold time: the session ends if no message arrives
                  from the router for this time; the lower value of both sides is used. "0s"
                  (no limit) or 3 s to 65535 s, whole seconds (RFC 4271, 4.2). Default: "90s".
                maxLength: 16
                type: string
                x-kubernetes-validations:
                - messageExpression: '''"%s" is not a whole number of seconds; write
                    one like "90s", "1m30s" or "2h"''.format([self])'
                  rule: self.matches('^([0-9]{1,4}h)?([0-9]{1,5}m)?([0-9]{1,6}s)?$')
                    && self != ""
                - messageExpression: '''"%s" is shorter than the 3 s that RFC 4271
                    allows; write at least "3s", or "0s" for a session that never
                    times out; to notice a dead router sooner use bfdProfile''.format([self])'
                  rule: '!(self.matches(''^([0-9]{1,4}h)?([0-9]{1,5}m)?([0-9]{1,6}s)?$'')
                    && self != "") || duration(self) >= duration(''3s'') || duration(self)
                    == duration(''0s'')'
                - messageExpression: '''"%s" is longer than the maximum of 65535 s
                    (RFC 4271); write at most "65535s", or "0s" for a session that
                    never times out''.format([self])'
                  rule: '!(self.matches(''^([0-9]{1,4}h)?([0-9]{1,5}m)?([0-9]{1,6}s)?$'')
                    && self != "") || duration(self) <= duration(''65535s'')'
              interface:
                description: |-
                  interface is the network interface of the nodes on which the router is
                  discovered by its IPv6 link-local address (an unnumbered session). Example:
                  "eth1". Set one of peerAddress, interface, defaultGateway and listenRange.
                maxLength: 63
                type: string
                x-kubernetes-validations:
                - messageExpression: '''"'' + self + ''" is longer than the 15 characters
                    that Linux allows; write the name as "ip link" shows it'''
                  rule: self.size() <= 15
                - messageExpression: '''"'' + self + ''" cannot be the name of an
                    interface; write the name as "ip link" shows it, such as "eth0",
                    without spaces, "/", ":", "*", "?" and "@"'''
                  rule: self.matches('^[^ \t\r\n/:*?@]+$') && self != '.' && self
                    != '..'
              keepaliveTime:
                description: |-
                  keepaliveTime is the interval of KEEPALIVE messages, in whole seconds, less
                  than holdTime. Default: a third of the negotiated hold time (RFC 4271, 4.4),
                  which is also the recommended maximum.
                maxLength: 16
                type: string
                x-kubernetes-validations:
                - messageExpression: '''"%s" is not a whole number of seconds; write
                    one like "90s", "1m30s" or "2h"''.format([self])'
                  rule: self.matches('^([0-9]{1,4}h)?([0-9]{1,5}m)?([0-9]{1,6}s)?$')
                    && self != ""
                - messageExpression: '''"%s" is shorter than the 1 s that RFC 4271
                    allows; write at least "1s", or leave keepaliveTime out for a
                    third of the hold time''.format([self])'
                  rule: '!(self.matches(''^([0-9]{1,4}h)?([0-9]{1,5}m)?([0-9]{1,6}s)?$'')
                    && self != "") || duration(self) >= duration(''1s'')'
              listenRange:
                description: |-
                  listenRange is a network from which up to 8 routers can connect to each node. It needs
                  passive. Example: "192.0.2.0/28".
                maxLength: 49
                type: string
                x-kubernetes-validations:
                - messageExpression: '''"'' + self + ''" is not a network of routers;
                    write one like "192.0.2.0/28"'''
                  rule: isCIDR(self) && cidr(self).ip().isGlobalUnicast()
              localASN:
                description: |-
                  localASN is the AS number to use instead of myASN in an external session with
                  this router (RFC 7705). Default: myASN.
                format: int64
                maximum: 4294967295
                minimum: 0
                type: integer
                x-kubernetes-validations:
                - messageExpression: '''%d is a reserved AS number; write your own,
                    or a private one: 64512 to 65534, or 4200000000 to 4294967294''.format([self])'
                  rule: '!(self in [0, 23456, 65535, 4294967295])'
              myASN:
                description: 'myASN is the cluster''s own AS number. Example: 64512.'
                format: int64
                maximum: 4294967295
                minimum: 0
                type: integer
                x-kubernetes-validations:
                - messageExpression: '''%d is a reserved AS number; write your own,
                    or a private one: 64512 to 65534, or 4200000000 to 4294967294''.format([self])'
                  rule: '!(self in [0, 23456, 65535, 4294967295])'
              nodeOverrides:
                description: |-
                  nodeOverrides replace myASN, routerID and sourceAddress on single nodes. They do
                  not select nodes.
                items:
                  description: NodeOverride has the values of a BGPPeer that differ
                    on one node.
                  properties:
                    myASN:
                      description: 'myASN is the node''s AS number. Default: spec.myASN.'
                      format: int64
                      maximum: 4294967295
                      minimum: 0
                      type: integer
                      x-kubernetes-validations:
                      - messageExpression: '''%d is a reserved AS number; write your
                          own, or a private one: 64512 to 65534, or 4200000000 to
                          4294967294''.format([self])'
                        rule: '!(self in [0, 23456, 65535, 4294967295])'
                    node:
                      description: node is the name of the Node.
                      maxLength: 253
                      type: string
                      x-kubernetes-validations:
                      - messageExpression: '''"'' + self + ''" cannot be the name
                          of an object; write the one in its metadata.name, of lower-case
                          letters, digits, "-" and "."'''
                        rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                    routerID:
                      description: 'routerID is the node''s BGP identifier. Default:
                        spec.routerID.'
                      maxLength: 45
                      type: string
                      x-kubernetes-validations:
                      - messageExpression: '''"'' + self + ''" is not a router ID;
                          write one like an IPv4 address other than 0.0.0.0, such
                          as "192.0.2.11", or leave routerID out'''
                        rule: isIP(self) && ip(self).family() == 4 && self != '0.0.0.0'
                    sourceAddress:
                      description: |-
                        sourceAddress is the node's address from which to connect. Default:
                        spec.sourceAddress.
                      maxLength: 45
                      type: string
                      x-kubernetes-validations:
                      - messageExpression: 'self.lowerAscii().contains(''::ffff:'')
                          && self.contains(''.'') ? ''"'' + self + ''" is an IPv4-mapped
                          IPv6 address; write the IPv4 address, without "::ffff:"''
                          : self.contains(''%'') ? ''"%s" has a zone, as only link-local
                          addresses have; write an address of another kind, or for
                          a router interface: %s instead of peerAddress''.format([self,
                          self.split(''%'')[1]]) : self.contains(''/'') ? ''"'' +
                          self + ''" has a prefix length; write the address alone,
                          without "/" and the prefix length'' : ''"'' + self + ''"
                          is not an IP address; write one like "192.0.2.10" or "2001:db8::10"'''
                        rule: isIP(self)
                      - messageExpression: '''"'' + self + ''" is not the address
                          of a single host; write a unicast address like "192.0.2.10"
                          or "2001:db8::10"'''
                        rule: '!isIP(self) || !ip(self).isUnspecified() && self !=
                          ''255.255.255.255'' && !cidr(''224.0.0.0/4'').containsIP(self)
                          && !cidr(''ff00::/8'').containsIP(self)'
                  required:
                  - node
                  type: object
                maxItems: 512
                type: array
                x-kubernetes-list-map-keys:
                - node
                x-kubernetes-list-type: map
              nodeSelectors:
                description: |-
                  nodeSelectors select the nodes that have a session with the router by their
                  labels; a node must match at least one. Default: all nodes.
                items:
                  description: |-
                    LabelSelector selects objects by their labels: those that have all of
                    matchLabels and meet all of matchExpressions. An empty selector selects all.
                  properties:
                    matchExpressions:
                      description: matchExpressions are requirements that the object's
                        labels must all meet.
                      items:
                        description: |-
                          LabelSelectorRequirement is a requirement on one label. Example: {"key":
                          "tier", "operator": "In", "values": ["a", "b"]}.
                        properties:
                          key:
                            description: 'key is the label''s name. Example: "kubernetes.io/hostname".'
                            maxLength: 317
                            type: string
                            x-kubernetes-validations:
                            - messageExpression: '''"'' + self + ''" cannot be the
                                name of a label; write one like "tier" or "example.com/tier"'''
                              rule: self.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$')
                          operator:
                            description: |-
                              operator is In (the label's value is in values), NotIn (it is not in values,
                              or the object does not have the label), Exists (the object has the label) or
                              DoesNotExist (the object does not have the label).
                            enum:
                            - In
                            - NotIn
                            - Exists
                            - DoesNotExist
                            type: string
                          values:
                            description: |-
                              values are the values for In and NotIn; leave them out with Exists and
                              DoesNotExist.
                            items:
                              description: LabelValue is the value of a label.
                              maxLength: 63
                              type: string
                              x-kubernetes-validations:
                              - messageExpression: '''"'' + self + ''" cannot be the
                                  value of a label; write letters, digits, "-", "_"
                                  and ".", a letter or digit first and last'''
                                rule: self.matches('^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')
                            maxItems: 16
                            type: array
                            x-kubernetes-list-type: atomic
                        required:
                        - key
                        - operator
                        type: object
                        x-kubernetes-validations:
                        - fieldPath: .values
                          messageExpression: '''operator '' + (self.operator == ''In''
                            ? ''In'' : ''NotIn'') + '' needs values; write at least
                            one in values, or operator '' + (self.operator == ''In''
                            ? ''Exists'' : ''DoesNotExist'') + '' for any'''
                          rule: '!(self.operator in [''In'', ''NotIn'']) || has(self.values)
                            && self.values.size() > 0'
                        - fieldPath: .values
                          messageExpression: '''operator '' + (self.operator == ''Exists''
                            ? ''Exists'' : ''DoesNotExist'') + '' takes no values;
                            leave values out, or write operator '' + (self.operator
                            == ''Exists'' ? ''In'' : ''NotIn'')'
                          rule: '!(self.operator in [''Exists'', ''DoesNotExist''])
                            || !has(self.values) || self.values.size() == 0'
                      maxItems: 16
                      type: array
                      x-kubernetes-list-type: atomic
                    matchLabels:
                      additionalProperties:
                        description: LabelValue is the value of a label.
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - messageExpression: '''"'' + self + ''" cannot be the value
                            of a label; write letters, digits, "-", "_" and ".", a
                            letter or digit first and last'''
                          rule: self.matches('^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')
                      description: |-
                        matchLabels are labels that the object must have, each with exactly this
                        value. Example: {"tier": "public"}.
                      maxProperties: 16
                      type: object
                  type: object
                  x-kubernetes-map-type: atomic
                  x-kubernetes-validations:
                  - fieldPath: .matchLabels
                    message: matchLabels has a key that cannot be the name of a label;
                      write keys like "tier" or "example.com/tier"
                    rule: '!has(self.matchLabels) || self.matchLabels.all(k, k.size()
                      > 0 && k.size() <= 317 && [k.charAt(0), k.charAt(k.size() -
                      1)].all(c, (c >= ''a'' && c <= ''z'' || c >= ''A'' && c <= ''Z''
                      || c >= ''0'' && c <= ''9'')) && [0, 100, 200, 300].all(h, h
                      >= k.size() || [0, 1, 2, 3, 4, 5, 6, 7, 8, 9].all(t, h + 10
                      * t >= k.size() || [0, 1, 2, 3, 4, 5, 6, 7, 8, 9].all(u, h +
                      10 * t + u >= k.size() || [k.charAt(h + 10 * t + u)].all(c,
                      (c >= ''a'' && c <= ''z'' || c >= ''A'' && c <= ''Z'' || c >=
                      ''0'' && c <= ''9'') || c in [''-'', ''_'', ''.'', ''/''])))))'
                maxItems: 16
                type: array
                x-kubernetes-list-type: atomic
              passive:
                description: |-
                  passive waits for the router to connect instead of connecting to it. Default:
                  false.
                type: boolean
              passwordSecret:
                description: |-
                  passwordSecret is the Secret with the password of the session (TCP MD5, RFC
                  2385). Default: no password.
                properties:
                  key:
                    default: password
                    description: |-
                      key is the key in the Secret whose value is the password. Default:
                      "password".
                    maxLength: 253
                    type: string
                    x-kubernetes-validations:
                    - messageExpression: '''"'' + self + ''" cannot be a key of a
                        Secret; write letters, digits, "-", "_" and "."'''
                      rule: self.matches('^[-._A-Za-z0-9]+$')
                  name:
                    description: name is the Secret's name.
                    maxLength: 253
                    type: string
                    x-kubernetes-validations:
                    - messageExpression: '''"'' + self + ''" cannot be the name of
                        an object; write the one in its metadata.name, of lower-case
                        letters, digits, "-" and "."'''
                      rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                required:
                - name
                type: object
              peerASN:
                description: peerASN is the router's AS number. Set either peerASN
                  or dynamicASN.
                format: int64
                maximum: 4294967295
                minimum: 0
                type: integer
                x-kubernetes-validations:
                - messageExpression: '''%d is a reserved AS number; write your own,
                    or a private one: 64512 to 65534, or 4200000000 to 4294967294''.format([self])'
                  rule: '!(self in [0, 23456, 65535, 4294967295])'
              peerAddress:
                description: |-
                  peerAddress is the router's address. Example: "192.0.2.1". Set one of
                  peerAddress, interface, defaultGateway and listenRange.
                maxLength: 45
                type: string
                x-kubernetes-validations:
                - messageExpression: '''"'' + self + ''" is a link-local address,
                    which needs an interface; write interface instead of peerAddress'''
                  rule: '!isIP(self) || !cidr(''fe80::/10'').containsIP(self)'
                - messageExpression: 'self.lowerAscii().contains(''::ffff:'') && self.contains(''.'')
                    ? ''"'' + self + ''" is an IPv4-mapped IPv6 address; write the
                    IPv4 address, without "::ffff:"'' : self.contains(''%'') ? ''"%s"
                    has a zone, as only link-local addresses have; write an address
                    of another kind, or for a router interface: %s instead of peerAddress''.format([self,
                    self.split(''%'')[1]]) : self.contains(''/'') ? ''"'' + self +
                    ''" has a prefix length; write the address alone, without "/"
                    and the prefix length'' : ''"'' + self + ''" is not an IP address;
                    write one like "192.0.2.10" or "2001:db8::10"'''
                  rule: isIP(self)
                - messageExpression: '''"'' + self + ''" is not the address of a single
                    host; write a unicast address like "192.0.2.10" or "2001:db8::10"'''
                  rule: '!isIP(self) || !ip(self).isUnspecified() && self != ''255.255.255.255''
                    && !cidr(''224.0.0.0/4'').containsIP(self) && !cidr(''ff00::/8'').containsIP(self)'
              peerPort:
                default: 179
                description: 'peerPort is the TCP port of the router, 1 to 65535.
                  Default: 179.'
                format: int32
                maximum: 65535
                minimum: 1
                type: integer
              restartTime:
                description: |-
                  restartTime is how long the router keeps the routes of a speaker that restarts
                  (RFC 4724, 3), 1 s to 4095 s, whole seconds. Default: "120s".
                maxLength: 16
                type: string
                x-kubernetes-validations:
                - messageExpression: '''"%s" is not a whole number of seconds; write
                    one like "90s", "1m30s" or "2h"''.format([self])'
                  rule: self.matches('^([0-9]{1,4}h)?([0-9]{1,5}m)?([0-9]{1,6}s)?$')
                    && self != ""
                - messageExpression: '''"%s" is out of range; write "1s" to "4095s"''.format([self])'
                  rule: '!(self.matches(''^([0-9]{1,4}h)?([0-9]{1,5}m)?([0-9]{1,6}s)?$'')
                    && self != "") || duration(self) >= duration(''1s'') && duration(self)
                    <= duration(''4095s'')'
              routerID:
                description: |-
                  routerID is the BGP identifier (RFC 6286), in the notation of an IPv4
                  address. It must differ between nodes, so see also
                  nodeOverrides. Example: "192.0.2.11". Default: the node's IPv4 address or, without
                  one, a number derived from the node's name.
                maxLength: 45
                type: string
                x-kubernetes-validations:
                - messageExpression: '''"'' + self + ''" is not a router ID; write
                    one like an IPv4 address other than 0.0.0.0, such as "192.0.2.11",
                    or leave routerID out'''
                  rule: isIP(self) && ip(self).family() == 4 && self != '0.0.0.0'
              sourceAddress:
                description: |-
                  sourceAddress is the node's address from which to connect, of the same family
                  as peerAddress. As it belongs to one node, see also
                  nodeOverrides. Default: the source address according to the node's routes.
                maxLength: 45
                type: string
                x-kubernetes-validations:
                - messageExpression: 'self.lowerAscii().contains(''::ffff:'') && self.contains(''.'')
                    ? ''"'' + self + ''" is an IPv4-mapped IPv6 address; write the
                    IPv4 address, without "::ffff:"'' : self.contains(''%'') ? ''"%s"
                    has a zone, as only link-local addresses have; write an address
                    of another kind, or for a router interface: %s instead of peerAddress''.format([self,
                    self.split(''%'')[1]]) : self.contains(''/'') ? ''"'' + self +
                    ''" has a prefix length; write the address alone, without "/"
                    and the prefix length'' : ''"'' + self + ''" is not an IP address;
                    write one like "192.0.2.10" or "2001:db8::10"'''
                  rule: isIP(self)
                - messageExpression: '''"'' + self + ''" is not the address of a single
                    host; write a unicast address like "192.0.2.10" or "2001:db8::10"'''
                  rule: '!isIP(self) || !ip(self).isUnspecified() && self != ''255.255.255.255''
                    && !cidr(''224.0.0.0/4'').containsIP(self) && !cidr(''ff00::/8'').containsIP(self)'
              tcpAO:
                description: |-
                  tcpAO uses the password for the TCP Authentication Option (RFC 5925) instead of TCP
                  MD5. The nodes need Linux 6.7 or later with CONFIG_TCP_AO.
                properties:
                  algorithm:
                    description: algorithm is HMAC-SHA-1-96 or AES-128-CMAC-96 (RFC
                      5926).
                    enum:
                    - HMAC-SHA-1-96
                    - AES-128-CMAC-96
                    type: string
                  receiveID:
                    description: 'receiveID is the key''s ID in packets from the router.
                      Default: 0.'
                    format: int32
                    maximum: 255
                    minimum: 0
                    type: integer
                  sendID:
                    description: 'sendID is the key''s ID in packets to the router.
                      Default: 0.'
                    format: int32
                    maximum: 255
                    minimum: 0
                    type: integer
                required:
                - algorithm
                type: object
              ttlSecurity:
                description: |-
                  ttlSecurity drops packets whose TTL shows that they do not come from a
                  directly connected router (GTSM, RFC 5082). The router must be configured for
                  it too. Default: false.
                type: boolean
              vrf:
                description: |-
                  vrf is the name of the VRF on the nodes by which the router is reached.
                  Default: the main routing table.
                maxLength: 63
                type: string
                x-kubernetes-validations:
                - messageExpression: '''"'' + self + ''" is longer than the 15 characters
                    that Linux allows; write the name as "ip link" shows it'''
                  rule: self.size() <= 15
                - messageExpression: '''"'' + self + ''" cannot be the name of an
                    interface; write the name as "ip link" shows it, such as "eth0",
                    without spaces, "/", ":", "*", "?" and "@"'''
                  rule: self.matches('^[^ \t\r\n/:*?@]+$') && self != '.' && self
                    != '..'
            required:
            - myASN
            type: object
            x-kubernetes-validations:
            - fieldPath: .peerAddress
              message: 'the router is missing; write peerAddress, such as "192.0.2.1",
                or interface, such as "eth1", for an unnumbered session, or defaultGateway:
                IPv4'
              rule: has(self.peerAddress) || has(self.interface) || has(self.defaultGateway)
                || has(self.listenRange)
            - fieldPath: .interface
              message: 'both peerAddress and interface are set; set only one of them:
                peerAddress, or interface for an unnumbered session'
              rule: '!has(self.peerAddress) || !has(self.interface)'
            - fieldPath: .peerASN
              message: 'the router''s AS number is missing; write peerASN, such as
                64513, or dynamicASN: external (or internal)'
              rule: has(self.peerASN) || has(self.dynamicASN)
            - fieldPath: .dynamicASN
              message: 'both peerASN and dynamicASN are set; set only one of them:
                peerASN, or dynamicASN to accept the number in the router''s OPEN
                message'
              rule: '!has(self.peerASN) || !has(self.dynamicASN)'
            - fieldPath: .localASN
              message: localASN is the same as myASN; leave localASN out, or write
                another number
              rule: '!has(self.localASN) || self.localASN != self.myASN'
            - fieldPath: .localASN
              message: localASN is the same as peerASN; leave localASN out, and write
                that number in myASN for an internal session
              rule: '!has(self.localASN) || !has(self.peerASN) || self.localASN !=
                self.peerASN'
            - fieldPath: .localASN
              message: localASN is for external sessions, and this one is internal;
                leave localASN out
              rule: '!has(self.localASN) || !(has(self.peerASN) && self.peerASN ==
                self.myASN || has(self.dynamicASN) && self.dynamicASN == ''internal'')'
            - fieldPath: .sourceAddress
              message: sourceAddress needs peerAddress; with interface or defaultGateway
                the session uses an address of the interface, so leave sourceAddress
                out
              rule: '!has(self.sourceAddress) || has(self.peerAddress)'
            - fieldPath: .sourceAddress
              messageExpression: '''sourceAddress %s and peerAddress %s are of different
                families; write an %s sourceAddress, or leave it out''.format([self.sourceAddress,
                self.peerAddress, ip(self.peerAddress).family() == 4 ? ''IPv4'' :
                ''IPv6''])'
              rule: '!has(self.sourceAddress) || !has(self.peerAddress) || !isIP(self.sourceAddress)
                || !isIP(self.peerAddress) || ip(self.sourceAddress).family() == ip(self.peerAddress).family()'
            - fieldPath: .sourceAddress
              message: sourceAddress is the router's address; write the node's own,
                or leave it out
              rule: '!has(self.sourceAddress) || !has(self.peerAddress) || self.sourceAddress
                != self.peerAddress'
            - fieldPath: .ttlSecurity
              message: ttlSecurity accepts only routers one hop away, and ebgpMultiHop
                is for routers more hops away; leave one of them out
              rule: '!has(self.ebgpMultiHop) || !self.ebgpMultiHop || !has(self.ttlSecurity)
                || !self.ttlSecurity'
            - fieldPath: .ebgpMultiHop
              message: ebgpMultiHop is for external sessions, and this one is internal,
                which may have any number of hops; leave ebgpMultiHop out
              rule: '!has(self.ebgpMultiHop) || !self.ebgpMultiHop || !(has(self.peerASN)
                && self.peerASN == self.myASN || has(self.dynamicASN) && self.dynamicASN
                == ''internal'')'
            - fieldPath: .ebgpMultiHop
              message: ebgpMultiHop is for a router several hops away, and a router
                found by interface is a direct neighbour; leave ebgpMultiHop out,
                or write peerAddress instead of interface
              rule: '!has(self.ebgpMultiHop) || !self.ebgpMultiHop || !has(self.interface)'
            - fieldPath: .keepaliveTime
              message: with holdTime "0s" no KEEPALIVE is sent; leave keepaliveTime
                out
              rule: '!has(self.keepaliveTime) || !has(self.holdTime) || ![self.holdTime,
                self.keepaliveTime].all(d, d != "" && d.matches(''^([0-9]{1,4}h)?([0-9]{1,5}m)?([0-9]{1,6}s)?$''))
                || duration(self.holdTime) != duration(''0s'')'
            - fieldPath: .keepaliveTime
              messageExpression: '''keepaliveTime "%s" is not less than holdTime "%s";
                write at most a third of holdTime, or leave keepaliveTime out''.format([self.keepaliveTime,
                self.holdTime])'
              rule: '!has(self.keepaliveTime) || !has(self.holdTime) || ![self.holdTime,
                self.keepaliveTime].all(d, d != "" && d.matches(''^([0-9]{1,4}h)?([0-9]{1,5}m)?([0-9]{1,6}s)?$''))
                || duration(self.holdTime) == duration(''0s'') || duration(self.keepaliveTime)
                < duration(self.holdTime)'
            - fieldPath: .defaultGateway
              message: defaultGateway finds the router in the main routing table;
                leave peerAddress, interface and vrf out
              rule: '!has(self.defaultGateway) || !has(self.peerAddress) && !has(self.interface)
                && !has(self.vrf)'
            - fieldPath: .restartTime
              message: 'restartTime has no effect with gracefulRestart: false; leave
                one of them out'
              rule: '!has(self.restartTime) || self.gracefulRestart'
            - fieldPath: .nodeOverrides
              message: each sourceAddress needs a peerAddress of its family; correct
                it, or leave it out
              rule: '!has(self.nodeOverrides) || self.nodeOverrides.all(o, !has(o.sourceAddress)
                || has(self.peerAddress) && o.sourceAddress.contains('':'') == self.peerAddress.contains('':''))'
            - fieldPath: .nodeOverrides
              message: localASN would replace the myASN of these nodes; leave localASN
                out
              rule: '!has(self.nodeOverrides) || !has(self.localASN) || self.nodeOverrides.all(o,
                !has(o.myASN))'
            - fieldPath: .listenRange
              message: 'listenRange waits for routers to connect; write passive: true,
                and leave peerAddress, interface and defaultGateway out'
              rule: '!has(self.listenRange) || has(self.passive) && self.passive &&
                !has(self.peerAddress) && !has(self.interface) && !has(self.defaultGateway)'
            - fieldPath: .tcpAO
              message: tcpAO needs a key, and one router in the main routing table;
                write passwordSecret, and leave listenRange and vrf out
              rule: '!has(self.tcpAO) || has(self.passwordSecret) && !has(self.listenRange)
                && !has(self.vrf)'
          status:
            description: status is the state of the sessions.
            properties:
              conditions:
                description: |-
                  conditions has the condition Ready: True if all these sessions are
                  established, otherwise with the reason and the sessions that are not.
                items:
                  description: Condition contains details for one aspect of the current
                    state of this API Resource.
                  properties:
                    lastTransitionTime:
                      description: |-
                        lastTransitionTime is the last time the condition transitioned from one status to another.
                        This should be when the underlying condition changed.  If that is not known, then using the time when the API field changed is acceptable.
                      format: date-time
                      type: string
                    message:
                      description: |-
                        message is a human readable message indicating details about the transition.
                        This may be an empty string.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: |-
                        observedGeneration represents the .metadata.generation that the condition was set based upon.
                        For instance, if .metadata.generation is currently 12, but the .status.conditions[x].observedGeneration is 9, the condition is out of date
                        with respect to the current state of the instance.
                      format: int64
                      minimum: 0
                      type: integer
                    reason:
                      description: |-
                        reason contains a programmatic identifier indicating the reason for the condition's last transition.
                        Producers of specific condition types may define expected values and meanings for this field,
                        and whether the values are considered a guaranteed API.
                        The value should be a CamelCase string.
                        This field may not be empty.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      maxLength: 316
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              sessionsEstablished:
                description: sessionsEstablished is the number of these sessions that
                  are established.
                format: int32
                type: integer
              sessionsWanted:
                description: |-
                  sessionsWanted is the number of nodes that should have a session with the
                  router.
                format: int32
                type: integer
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
