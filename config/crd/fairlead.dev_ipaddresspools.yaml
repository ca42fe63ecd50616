---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.22.0
  name: ipaddresspools.fairlead.dev
spec:
  group: fairlead.dev
  names:
    categories:
    - fairlead
    kind: IPAddressPool
    listKind: IPAddressPoolList
    plural: ipaddresspools
    shortNames:
    - pool
    - pools
    singular: ipaddresspool
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.ranges
      name: Addresses
      type: string
    - jsonPath: .spec.autoAssign
      name: Auto
      type: boolean
    - jsonPath: .status.assignedIPv4
      name: Assigned v4
      type: integer
    - jsonPath: .status.availableIPv4
      name: Free v4
      type: integer
    - jsonPath: .status.assignedIPv6
      name: Assigned v6
      type: integer
    - jsonPath: .status.availableIPv6
      name: Free v6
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
    - jsonPath: .spec.disabled
      name: Disabled
      priority: 1
      type: boolean
    - jsonPath: .spec.sharing
      name: Sharing
      priority: 1
      type: string
    - jsonPath: .spec.excludes
      name: Excludes
      priority: 1
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: IPAddressPool is a set of addresses for Services.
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
            description: spec defines the addresses of the pool and which Services
              can use them.
            properties:
              addressCount:
                description: |-
                  addressCount is how many addresses of each family a Service gets, each
                  announced by another node where possible, so that clients spread over them. The
                  annotation fairlead.dev/address-count on a Service has precedence. Default: 0,
                  one address.
                format: int32
                maximum: 8
                minimum: 0
                type: integer
              addresses:
                description: |-
                  addresses are the pool's addresses, IPv4, IPv6 or both: networks in CIDR
                  notation, or the first and the last address with a dash between them.
                  Example: ["192.0.2.0/28", "192.0.2.100-192.0.2.120", "2001:db8:0:1::/64"].
                  If you remove an address that a Service uses, the Service keeps it, and
                  status.retiring lists it. Required unless prefixFrom or dhcp is set.
                items:
                  description: |-
                    AddressRange is a set of addresses of one family: a network in CIDR notation
                    ("192.0.2.0/24", "2001:db8::/64"), or the first and the last address with a
                    dash between them ("192.0.2.10-192.0.2.20").
                  maxLength: 90
                  type: string
                  x-kubernetes-validations:
                  - messageExpression: '''"%s" has a space in it; write "%s"''.format([self,
                      self.replace('' '', "")])'
                    rule: '!self.contains('' '')'
                  - messageExpression: 'isIP(self) ? ''"'' + self + ''" is a single
                      address; write "'' + self + (self.contains('':'') ? ''/128''
                      : ''/32'') + ''"'' : self.lowerAscii().contains(''::ffff:'')
                      && self.contains(''.'') ? ''"'' + self + ''" is an IPv4-mapped
                      IPv6 address; write the IPv4 address, without "::ffff:"'' :
                      ''"'' + self + ''" is neither a network nor a range of addresses;
                      write one like "192.0.2.0/24", "192.0.2.10-192.0.2.20" or "2001:db8::/64"'''
                    rule: self.contains(' ') || isCIDR(self) || (self.split('-', 3).size()
                      == 2 && self.split('-', 3).all(a, isIP(a)))
                  - messageExpression: '''"%s" has host bits set; write the network
                      "%s", or the one address "%s/%s"''.format([self, string(cidr(self).masked()),
                      string(cidr(self).ip()), self.contains('':'') ? ''128'' : ''32''])'
                    rule: '!isCIDR(self) || cidr(self) in [cidr(self).masked()]'
                  - messageExpression: '''"'' + self + ''" begins in one family and
                      ends in the other; write one range of IPv4 addresses and one
                      of IPv6 addresses'''
                    rule: '!(self.split(''-'', 3).size() == 2 && self.split(''-'',
                      3).all(a, isIP(a))) || (self.split(''-'', 3).size() == 2 &&
                      self.split(''-'', 3).all(a, isIP(a) && ip(a).family() == 4))
                      || (self.split(''-'', 3).size() == 2 && self.split(''-'', 3).all(a,
                      isIP(a) && ip(a).family() == 6))'
                  - messageExpression: '''"%s" has dots in an IPv6 address; write
                      "%s-%s"''.format([self, string(ip(self.split(''-'', 3)[0])),
                      string(ip(self.split(''-'', 3)[1]))])'
                    rule: '!self.contains(''.'') || !(self.split(''-'', 3).size()
                      == 2 && self.split(''-'', 3).all(a, isIP(a) && ip(a).family()
                      == 6))'
                  - messageExpression: '''"%s" ends before it starts; write the lower
                      address first: "%s-%s"''.format([self, self.split(''-'', 3)[1],
                      self.split(''-'', 3)[0]])'
                    rule: '!(self.split(''-'', 3).size() == 2 && self.split(''-'',
                      3).all(a, isIP(a) && ip(a).family() == 4)) || self.split(''-'',
                      3).map(a, [a.split(''.'')].map(o, int(o[0]) * 16777216 + int(o[1])
                      * 65536 + int(o[2]) * 256 + int(o[3]))[0]).isSorted()'
                  - messageExpression: '''"%s" ends before it starts; write the lower
                      address first: "%s-%s"''.format([self, self.split(''-'', 3)[1],
                      self.split(''-'', 3)[0]])'
                    rule: 'self.contains(''.'') || !(self.split(''-'', 3).size() ==
                      2 && self.split(''-'', 3).all(a, isIP(a) && ip(a).family() ==
                      6)) || [[self.lowerAscii().substring(0, self.indexOf(''-'')),
                      self.lowerAscii().substring(self.indexOf(''-'') + 1)].map(a,
                      a.replace(''::'', '':'' + ''0:0:0:0:0:0:0:0:''.substring(0,
                      16 - 2 * a.split('':'', 10).filter(g, g != "").size())).split('':'',
                      10).filter(g, g != "").map(g, [0, 1, 2, 3].map(d, d < g.size()
                      ? ''0123456789abcdef''.indexOf(g.charAt(g.size() - 1 - d)) *
                      [1, 16, 256, 4096][d] : 0).sum()))].all(p, [0, 1, 2, 3, 4, 5,
                      6, 7].all(i, p[0][i] <= p[1][i] || [0, 1, 2, 3, 4, 5, 6, 7].exists(j,
                      j < i && p[0][j] < p[1][j])))'
                  - messageExpression: '''"'' + self + ''" has addresses that no Service
                      can have; write addresses outside of 0.0.0.0/8, 127.0.0.0/8
                      (loopback), 169.254.0.0/16 (link-local), 224.0.0.0/4 (multicast)
                      and 255.255.255.255 (broadcast)'''
                    rule: '!isCIDR(self) || cidr(self).ip().family() != 4 || ![''0.0.0.0/8'',
                      ''127.0.0.0/8'', ''169.254.0.0/16'', ''224.0.0.0/4'', ''255.255.255.255/32''].exists(f,
                      cidr(f).containsIP(cidr(self).ip()) || cidr(self).containsIP(cidr(f).ip()))'
                  - messageExpression: '''"'' + self + ''" has addresses that no Service
                      can have; write addresses outside of 0.0.0.0/8, 127.0.0.0/8
                      (loopback), 169.254.0.0/16 (link-local), 224.0.0.0/4 (multicast)
                      and 255.255.255.255 (broadcast)'''
                    rule: '!(self.split(''-'', 3).size() == 2 && self.split(''-'',
                      3).all(a, isIP(a) && ip(a).family() == 4)) || ![''0.0.0.0/8'',
                      ''127.0.0.0/8'', ''169.254.0.0/16'', ''224.0.0.0/4'', ''255.255.255.255/32''].exists(f,
                      cidr(f).containsIP(self.split(''-'', 3)[0])) && [self.split(''-'',
                      3).map(a, [a.split(''.'')].map(o, int(o[0]) * 16777216 + int(o[1])
                      * 65536 + int(o[2]) * 256 + int(o[3]))[0])].all(p, [0, 2130706432,
                      2851995648, 3758096384, 4294967295].all(s, s < p[0] || p[1]
                      < s))'
                  - messageExpression: '''"'' + self + ''" has addresses that no Service
                      can have; write addresses outside of ::/64 (unspecified, loopback,
                      IPv4-mapped), fe80::/10 (link-local) and ff00::/8 (multicast)'''
                    rule: '!isCIDR(self) || cidr(self).ip().family() != 6 || ![''::/64'',
                      ''fe80::/10'', ''ff00::/8''].exists(f, cidr(f).containsIP(cidr(self).ip())
                      || cidr(self).containsIP(cidr(f).ip()))'
                  - messageExpression: '''"'' + self + ''" has addresses that no Service
                      can have; write addresses outside of ::/64 (unspecified, loopback,
                      IPv4-mapped), fe80::/10 (link-local) and ff00::/8 (multicast)'''
                    rule: '!(self.split(''-'', 3).size() == 2 && self.split(''-'',
                      3).all(a, isIP(a) && ip(a).family() == 6)) || ![''::/64'', ''fe80::/10'',
                      ''ff00::/8''].exists(f, self.split(''-'', 3).exists(a, cidr(f).containsIP(a)))
                      && (!cidr(''fec0::/10'').containsIP(self.split(''-'', 3)[1])
                      || cidr(''fec0::/10'').containsIP(self.split(''-'', 3)[0]))'
                maxItems: 64
                minItems: 1
                type: array
                x-kubernetes-list-type: set
              autoAssign:
                default: true
                description: |-
                  autoAssign allows the pool to be used for Services that do not request a
                  pool. Default: true.
                type: boolean
              avoidBuggyIPs:
                description: |-
                  avoidBuggyIPs excludes IPv4 addresses that end in .0 or .255, with which
                  some old clients cannot communicate. Default: false.
                type: boolean
              dhcp:
                description: dhcp leases an address from a DHCP server whenever a
                  Service needs one.
                properties:
                  maxLeases:
                    default: 16
                    description: |-
                      maxLeases limits the leases of each family, so that Services cannot use up the
                      addresses of the DHCP server. Default: 16.
                    format: int32
                    maximum: 256
                    minimum: 1
                    type: integer
                  subnets:
                    description: |-
                      subnets are the networks in which addresses are leased, one for each family. They
                      select the interfaces of the nodes, and offers of other addresses are ignored.
                      Example: ["192.168.1.0/24"].
                    items:
                      maxLength: 49
                      type: string
                    maxItems: 2
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: set
                    x-kubernetes-validations:
                    - message: a subnet is not in CIDR notation; write one like 192.168.1.0/24
                      rule: self.all(s, isCIDR(s))
                    - message: both subnets are of one family; create a pool for each
                      rule: self.size() < 2 || self[0].contains(':') != self[1].contains(':')
                required:
                - subnets
                type: object
              disabled:
                description: |-
                  disabled stops new assignments; Services keep the addresses that they have.
                  Default: false.
                type: boolean
              excludes:
                description: |-
                  excludes are addresses in spec.addresses that are never assigned, such as a
                  router's address, in the same notation. Example: ["192.0.2.1-192.0.2.5"].
                items:
                  description: |-
                    AddressRange is a set of addresses of one family: a network in CIDR notation
                    ("192.0.2.0/24", "2001:db8::/64"), or the first and the last address with a
                    dash between them ("192.0.2.10-192.0.2.20").
                  maxLength: 90
                  type: string
                  x-kubernetes-validations:
                  - messageExpression: '''"%s" has a space in it; write "%s"''.format([self,
                      self.replace('' '', "")])'
                    rule: '!self.contains('' '')'
                  - messageExpression: 'isIP(self) ? ''"'' + self + ''" is a single
                      address; write "'' + self + (self.contains('':'') ? ''/128''
                      : ''/32'') + ''"'' : self.lowerAscii().contains(''::ffff:'')
                      && self.contains(''.'') ? ''"'' + self + ''" is an IPv4-mapped
                      IPv6 address; write the IPv4 address, without "::ffff:"'' :
                      ''"'' + self + ''" is neither a network nor a range of addresses;
                      write one like "192.0.2.0/24", "192.0.2.10-192.0.2.20" or "2001:db8::/64"'''
                    rule: self.contains(' ') || isCIDR(self) || (self.split('-', 3).size()
                      == 2 && self.split('-', 3).all(a, isIP(a)))
                  - messageExpression: '''"%s" has host bits set; write the network
                      "%s", or the one address "%s/%s"''.format([self, string(cidr(self).masked()),
                      string(cidr(self).ip()), self.contains('':'') ? ''128'' : ''32''])'
                    rule: '!isCIDR(self) || cidr(self) in [cidr(self).masked()]'
                  - messageExpression: '''"'' + self + ''" begins in one family and
                      ends in the other; write one range of IPv4 addresses and one
                      of IPv6 addresses'''
                    rule: '!(self.split(''-'', 3).size() == 2 && self.split(''-'',
                      3).all(a, isIP(a))) || (self.split(''-'', 3).size() == 2 &&
                      self.split(''-'', 3).all(a, isIP(a) && ip(a).family() == 4))
                      || (self.split(''-'', 3).size() == 2 && self.split(''-'', 3).all(a,
                      isIP(a) && ip(a).family() == 6))'
                  - messageExpression: '''"%s" has dots in an IPv6 address; write
                      "%s-%s"''.format([self, string(ip(self.split(''-'', 3)[0])),
                      string(ip(self.split(''-'', 3)[1]))])'
                    rule: '!self.contains(''.'') || !(self.split(''-'', 3).size()
                      == 2 && self.split(''-'', 3).all(a, isIP(a) && ip(a).family()
                      == 6))'
                  - messageExpression: '''"%s" ends before it starts; write the lower
                      address first: "%s-%s"''.format([self, self.split(''-'', 3)[1],
                      self.split(''-'', 3)[0]])'
                    rule: '!(self.split(''-'', 3).size() == 2 && self.split(''-'',
                      3).all(a, isIP(a) && ip(a).family() == 4)) || self.split(''-'',
                      3).map(a, [a.split(''.'')].map(o, int(o[0]) * 16777216 + int(o[1])
                      * 65536 + int(o[2]) * 256 + int(o[3]))[0]).isSorted()'
                  - messageExpression: '''"%s" ends before it starts; write the lower
                      address first: "%s-%s"''.format([self, self.split(''-'', 3)[1],
                      self.split(''-'', 3)[0]])'
                    rule: 'self.contains(''.'') || !(self.split(''-'', 3).size() ==
                      2 && self.split(''-'', 3).all(a, isIP(a) && ip(a).family() ==
                      6)) || [[self.lowerAscii().substring(0, self.indexOf(''-'')),
                      self.lowerAscii().substring(self.indexOf(''-'') + 1)].map(a,
                      a.replace(''::'', '':'' + ''0:0:0:0:0:0:0:0:''.substring(0,
                      16 - 2 * a.split('':'', 10).filter(g, g != "").size())).split('':'',
                      10).filter(g, g != "").map(g, [0, 1, 2, 3].map(d, d < g.size()
                      ? ''0123456789abcdef''.indexOf(g.charAt(g.size() - 1 - d)) *
                      [1, 16, 256, 4096][d] : 0).sum()))].all(p, [0, 1, 2, 3, 4, 5,
                      6, 7].all(i, p[0][i] <= p[1][i] || [0, 1, 2, 3, 4, 5, 6, 7].exists(j,
                      j < i && p[0][j] < p[1][j])))'
                  - messageExpression: '''"'' + self + ''" has addresses that no Service
                      can have; write addresses outside of 0.0.0.0/8, 127.0.0.0/8
                      (loopback), 169.254.0.0/16 (link-local), 224.0.0.0/4 (multicast)
                      and 255.255.255.255 (broadcast)'''
                    rule: '!isCIDR(self) || cidr(self).ip().family() != 4 || ![''0.0.0.0/8'',
                      ''127.0.0.0/8'', ''169.254.0.0/16'', ''224.0.0.0/4'', ''255.255.255.255/32''].exists(f,
                      cidr(f).containsIP(cidr(self).ip()) || cidr(self).containsIP(cidr(f).ip()))'
                  - messageExpression: '''"'' + self + ''" has addresses that no Service
                      can have; write addresses outside of 0.0.0.0/8, 127.0.0.0/8
                      (loopback), 169.254.0.0/16 (link-local), 224.0.0.0/4 (multicast)
                      and 255.255.255.255 (broadcast)'''
                    rule: '!(self.split(''-'', 3).size() == 2 && self.split(''-'',
                      3).all(a, isIP(a) && ip(a).family() == 4)) || ![''0.0.0.0/8'',
                      ''127.0.0.0/8'', ''169.254.0.0/16'', ''224.0.0.0/4'', ''255.255.255.255/32''].exists(f,
                      cidr(f).containsIP(self.split(''-'', 3)[0])) && [self.split(''-'',
                      3).map(a, [a.split(''.'')].map(o, int(o[0]) * 16777216 + int(o[1])
                      * 65536 + int(o[2]) * 256 + int(o[3]))[0])].all(p, [0, 2130706432,
                      2851995648, 3758096384, 4294967295].all(s, s < p[0] || p[1]
                      < s))'
                  - messageExpression: '''"'' + self + ''" has addresses that no Service
                      can have; write addresses outside of ::/64 (unspecified, loopback,
                      IPv4-mapped), fe80::/10 (link-local) and ff00::/8 (multicast)'''
                    rule: '!isCIDR(self) || cidr(self).ip().family() != 6 || ![''::/64'',
                      ''fe80::/10'', ''ff00::/8''].exists(f, cidr(f).containsIP(cidr(self).ip())
                      || cidr(self).containsIP(cidr(f).ip()))'
                  - messageExpression: '''"'' + self + ''" has addresses that no Service
                      can have; write addresses outside of ::/64 (unspecified, loopback,
                      IPv4-mapped), fe80::/10 (link-local) and ff00::/8 (multicast)'''
                    rule: '!(self.split(''-'', 3).size() == 2 && self.split(''-'',
                      3).all(a, isIP(a) && ip(a).family() == 6)) || ![''::/64'', ''fe80::/10'',
                      ''ff00::/8''].exists(f, self.split(''-'', 3).exists(a, cidr(f).containsIP(a)))
                      && (!cidr(''fec0::/10'').containsIP(self.split(''-'', 3)[1])
                      || cidr(''fec0::/10'').containsIP(self.split(''-'', 3)[0]))'
                maxItems: 64
                type: array
                x-kubernetes-list-type: set
              maxPerNamespace:
                description: |-
                  maxPerNamespace is the maximum number of addresses of this pool for all
                  Services of one namespace together. Default: 0, no limit.
                format: int32
                minimum: 0
                type: integer
              mdns:
                description: |-
                  mdns is which Services get a name in the domain .local by multicast DNS: those
                  that are Annotated with fairlead.dev/mdns-name, All (by default under their own
                  names), or None. Default: Annotated.
                enum:
                - Annotated
                - All
                - None
                type: string
              prefixFrom:
                description: |-
                  prefixFrom adds IPv6 addresses in the prefix that the nodes have from the provider.
                  When the prefix changes, Services keep the last 64 bits of their addresses.
                properties:
                  interface:
                    description: |-
                      interface is the name, or a pattern for the name, of the interface with the
                      prefix. Default: the interface of the IPv6 default route.
                    maxLength: 63
                    type: string
                    x-kubernetes-validations:
                    - messageExpression: '''"'' + self + ''" is not a pattern for
                        interface names; write a name such as "eth0", or a pattern
                        with * for any characters, ? for one and [a-z] for one of
                        a set, such as "en*" or "bond[01]"'''
                      rule: self.matches(r'^([^ \t\r\n/:\[\]\\@]|\[\^?([A-Za-z0-9_.]|[A-Za-z0-9_.]-[A-Za-z0-9_.])+\])+$')
                    - messageExpression: '''"'' + self + ''" is longer than the 15
                        characters that Linux allows; write the name as "ip link"
                        shows it'''
                      rule: self.size() <= 15 || self.contains('*') || self.contains('[')
                  minLength:
                    description: |-
                      minLength is the length of the prefix that the provider delegates: so many bits of
                      the nodes' prefix are kept, and subnetID follows them. Example: 56.
                    format: int32
                    maximum: 63
                    minimum: 48
                    type: integer
                  nodeSelector:
                    description: 'nodeSelector selects the nodes whose prefixes count.
                      Default: all nodes.'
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
                                - messageExpression: '''"'' + self + ''" cannot be
                                    the value of a label; write letters, digits, "-",
                                    "_" and ".", a letter or digit first and last'''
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
                            messageExpression: '''operator '' + (self.operator ==
                              ''In'' ? ''In'' : ''NotIn'') + '' needs values; write
                              at least one in values, or operator '' + (self.operator
                              == ''In'' ? ''Exists'' : ''DoesNotExist'') + '' for
                              any'''
                            rule: '!(self.operator in [''In'', ''NotIn'']) || has(self.values)
                              && self.values.size() > 0'
                          - fieldPath: .values
                            messageExpression: '''operator '' + (self.operator ==
                              ''Exists'' ? ''Exists'' : ''DoesNotExist'') + '' takes
                              no values; leave values out, or write operator '' +
                              (self.operator == ''Exists'' ? ''In'' : ''NotIn'')'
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
                              of a label; write letters, digits, "-", "_" and ".",
                              a letter or digit first and last'''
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
                      message: matchLabels has a key that cannot be the name of a
                        label; write keys like "tier" or "example.com/tier"
                      rule: '!has(self.matchLabels) || self.matchLabels.all(k, k.size()
                        > 0 && k.size() <= 317 && [k.charAt(0), k.charAt(k.size()
                        - 1)].all(c, (c >= ''a'' && c <= ''z'' || c >= ''A'' && c
                        <= ''Z'' || c >= ''0'' && c <= ''9'')) && [0, 100, 200, 300].all(h,
                        h >= k.size() || [0, 1, 2, 3, 4, 5, 6, 7, 8, 9].all(t, h +
                        10 * t >= k.size() || [0, 1, 2, 3, 4, 5, 6, 7, 8, 9].all(u,
                        h + 10 * t + u >= k.size() || [k.charAt(h + 10 * t + u)].all(c,
                        (c >= ''a'' && c <= ''z'' || c >= ''A'' && c <= ''Z'' || c
                        >= ''0'' && c <= ''9'') || c in [''-'', ''_'', ''.'', ''/''])))))'
                  range:
                    description: |-
                      range has the last 64 bits of the first and of the last address. Example:
                      "::1000-::1fff".
                    maxLength: 64
                    type: string
                    x-kubernetes-validations:
                    - messageExpression: '''"'' + self + ''" is not a range of interface
                        IDs; write the first and the last address without the prefix,
                        like "::1000-::1fff"'''
                      rule: self.matches('^:(:[0-9a-fA-F]{1,4}){1,4}-:(:[0-9a-fA-F]{1,4}){1,4}$')
                  subnetID:
                    description: |-
                      subnetID selects another /64 of the delegated prefix than that of the nodes, for
                      addresses that are advertised by BGP. Example: 16.
                    format: int32
                    minimum: 0
                    type: integer
                required:
                - range
                type: object
                x-kubernetes-validations:
                - message: subnetID numbers the networks in a prefix of minLength
                    bits; write both or neither
                  rule: has(self.subnetID) == has(self.minLength)
                - fieldPath: .subnetID
                  message: a prefix of minLength bits does not have that many networks;
                    write a lower subnetID
                  rule: '!has(self.subnetID) || !has(self.minLength) || self.minLength
                    < 48 || self.minLength > 63 || self.subnetID < [65536, 32768,
                    16384, 8192, 4096, 2048, 1024, 512, 256, 128, 64, 32, 16, 8, 4,
                    2][self.minLength - 48]'
              probe:
                description: |-
                  probe has another node test regularly whether each address is reachable. The result
                  is the condition fairlead.dev/Reachable of the Service. Default: no probes.
                properties:
                  periodSeconds:
                    default: 30
                    description: 'periodSeconds is the time between two probes of
                      an address. Default: 30.'
                    format: int32
                    maximum: 3600
                    minimum: 1
                    type: integer
                type: object
              serviceAllocation:
                description: |-
                  serviceAllocation restricts the pool to some Services, and sets its priority
                  among the pools that a Service can use. Default: all Services can use it.
                properties:
                  namespaceSelectors:
                    description: |-
                      namespaceSelectors select such namespaces by their labels; a namespace must
                      match at least one.
                    items:
                      description: |-
                        LabelSelector selects objects by their labels: those that have all of
                        matchLabels and meet all of matchExpressions. An empty selector selects all.
                      properties:
                        matchExpressions:
                          description: matchExpressions are requirements that the
                            object's labels must all meet.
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
                                - messageExpression: '''"'' + self + ''" cannot be
                                    the name of a label; write one like "tier" or
                                    "example.com/tier"'''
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
                                  - messageExpression: '''"'' + self + ''" cannot
                                      be the value of a label; write letters, digits,
                                      "-", "_" and ".", a letter or digit first and
                                      last'''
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
                              messageExpression: '''operator '' + (self.operator ==
                                ''In'' ? ''In'' : ''NotIn'') + '' needs values; write
                                at least one in values, or operator '' + (self.operator
                                == ''In'' ? ''Exists'' : ''DoesNotExist'') + '' for
                                any'''
                              rule: '!(self.operator in [''In'', ''NotIn'']) || has(self.values)
                                && self.values.size() > 0'
                            - fieldPath: .values
                              messageExpression: '''operator '' + (self.operator ==
                                ''Exists'' ? ''Exists'' : ''DoesNotExist'') + '' takes
                                no values; leave values out, or write operator ''
                                + (self.operator == ''Exists'' ? ''In'' : ''NotIn'')'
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
                            - messageExpression: '''"'' + self + ''" cannot be the
                                value of a label; write letters, digits, "-", "_"
                                and ".", a letter or digit first and last'''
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
                        message: matchLabels has a key that cannot be the name of
                          a label; write keys like "tier" or "example.com/tier"
                        rule: '!has(self.matchLabels) || self.matchLabels.all(k, k.size()
                          > 0 && k.size() <= 317 && [k.charAt(0), k.charAt(k.size()
                          - 1)].all(c, (c >= ''a'' && c <= ''z'' || c >= ''A'' &&
                          c <= ''Z'' || c >= ''0'' && c <= ''9'')) && [0, 100, 200,
                          300].all(h, h >= k.size() || [0, 1, 2, 3, 4, 5, 6, 7, 8,
                          9].all(t, h + 10 * t >= k.size() || [0, 1, 2, 3, 4, 5, 6,
                          7, 8, 9].all(u, h + 10 * t + u >= k.size() || [k.charAt(h
                          + 10 * t + u)].all(c, (c >= ''a'' && c <= ''z'' || c >=
                          ''A'' && c <= ''Z'' || c >= ''0'' && c <= ''9'') || c in
                          [''-'', ''_'', ''.'', ''/''])))))'
                    maxItems: 16
                    type: array
                    x-kubernetes-list-type: atomic
                  namespaces:
                    description: |-
                      namespaces are the names of namespaces whose Services can use the pool.
                      Example: ["shop", "blog"].
                    items:
                      description: NamespaceName is the name of a namespace.
                      maxLength: 63
                      type: string
                      x-kubernetes-validations:
                      - messageExpression: '''"'' + self + ''" cannot be the name
                          of a namespace; write lower-case letters, digits and "-";
                          to choose by label use namespaceSelectors'''
                        rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                    maxItems: 256
                    type: array
                    x-kubernetes-list-type: set
                  priority:
                    description: |-
                      priority is the order among the pools that a Service can use: 1 is used
                      first, then 2, and so on; 0 is used last. Default: 0.
                    format: int32
                    minimum: 0
                    type: integer
                  serviceSelectors:
                    description: |-
                      serviceSelectors select Services by their labels; a Service must match at
                      least one.
                    items:
                      description: |-
                        LabelSelector selects objects by their labels: those that have all of
                        matchLabels and meet all of matchExpressions. An empty selector selects all.
                      properties:
                        matchExpressions:
                          description: matchExpressions are requirements that the
                            object's labels must all meet.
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
                                - messageExpression: '''"'' + self + ''" cannot be
                                    the name of a label; write one like "tier" or
                                    "example.com/tier"'''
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
                                  - messageExpression: '''"'' + self + ''" cannot
                                      be the value of a label; write letters, digits,
                                      "-", "_" and ".", a letter or digit first and
                                      last'''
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
                              messageExpression: '''operator '' + (self.operator ==
                                ''In'' ? ''In'' : ''NotIn'') + '' needs values; write
                                at least one in values, or operator '' + (self.operator
                                == ''In'' ? ''Exists'' : ''DoesNotExist'') + '' for
                                any'''
                              rule: '!(self.operator in [''In'', ''NotIn'']) || has(self.values)
                                && self.values.size() > 0'
                            - fieldPath: .values
                              messageExpression: '''operator '' + (self.operator ==
                                ''Exists'' ? ''Exists'' : ''DoesNotExist'') + '' takes
                                no values; leave values out, or write operator ''
                                + (self.operator == ''Exists'' ? ''In'' : ''NotIn'')'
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
                            - messageExpression: '''"'' + self + ''" cannot be the
                                value of a label; write letters, digits, "-", "_"
                                and ".", a letter or digit first and last'''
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
                        message: matchLabels has a key that cannot be the name of
                          a label; write keys like "tier" or "example.com/tier"
                        rule: '!has(self.matchLabels) || self.matchLabels.all(k, k.size()
                          > 0 && k.size() <= 317 && [k.charAt(0), k.charAt(k.size()
                          - 1)].all(c, (c >= ''a'' && c <= ''z'' || c >= ''A'' &&
                          c <= ''Z'' || c >= ''0'' && c <= ''9'')) && [0, 100, 200,
                          300].all(h, h >= k.size() || [0, 1, 2, 3, 4, 5, 6, 7, 8,
                          9].all(t, h + 10 * t >= k.size() || [0, 1, 2, 3, 4, 5, 6,
                          7, 8, 9].all(u, h + 10 * t + u >= k.size() || [k.charAt(h
                          + 10 * t + u)].all(c, (c >= ''a'' && c <= ''z'' || c >=
                          ''A'' && c <= ''Z'' || c >= ''0'' && c <= ''9'') || c in
                          [''-'', ''_'', ''.'', ''/''])))))'
                    maxItems: 16
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
              sharing:
                default: Namespace
                description: |-
                  sharing is which Services with the same fairlead.dev/allow-shared-ip key and
                  different ports can share an address: those of the same Namespace, of the
                  whole Cluster, or none (Never). Default: Namespace.
                enum:
                - Namespace
                - Cluster
                - Never
                type: string
            type: object
            x-kubernetes-validations:
            - fieldPath: .addresses
              message: the pool has no addresses; write addresses, prefixFrom or dhcp
              rule: has(self.addresses) || has(self.prefixFrom) || has(self.dhcp)
            - fieldPath: .dhcp
              message: the DHCP server chooses the addresses; remove addresses and
                avoidBuggyIPs, or dhcp
              rule: '!has(self.dhcp) || !has(self.addresses) && !(has(self.avoidBuggyIPs)
                && self.avoidBuggyIPs)'
            - fieldPath: .excludes
              message: excludes applies only to addresses; remove it
              rule: '!has(self.excludes) || has(self.addresses)'
          status:
            description: status is the usage of the pool.
            properties:
              assignedIPv4:
                default: 0
                description: assignedIPv4 is the number of IPv4 addresses that are
                  assigned.
                format: int64
                type: integer
              assignedIPv6:
                default: 0
                description: assignedIPv6 is the number of IPv6 addresses that are
                  assigned.
                format: int64
                type: integer
              availableIPv4:
                default: 0
                description: availableIPv4 is the number of IPv4 addresses that are
                  free.
                format: int64
                type: integer
              availableIPv6:
                default: 0
                description: availableIPv6 is the number of IPv6 addresses that are
                  free.
                format: int64
                type: integer
              conditions:
                description: |-
                  conditions has the condition Ready: True if the pool is in effect as written,
                  otherwise with the reason.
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
              leases:
                description: leases are the DHCP leases that speakers hold, or should
                  acquire, for the pool.
                items:
                  description: PoolLease is a DHCP lease of a pool.
                  properties:
                    address:
                      description: address is the leased address; absent until a server
                        has answered.
                      type: string
                    clientID:
                      description: |-
                        clientID is the MAC address by which the DHCP server knows the lease, whichever
                        node holds it. Example: "02:5c:11:9e:40:07".
                      type: string
                    family:
                      description: family is the IP family of the address.
                      enum:
                      - IPv4
                      - IPv6
                      type: string
                    releasing:
                      description: releasing says that the address is not assigned
                        any more, and is about to be released.
                      type: boolean
                    replaces:
                      description: replaces is the former address, if the server has
                        changed it.
                      type: string
                  required:
                  - clientID
                  - family
                  type: object
                maxItems: 512
                type: array
                x-kubernetes-list-type: atomic
              prefixes:
                description: |-
                  prefixes are the networks that follow from spec.prefixFrom. Addresses are assigned
                  in the first one.
                items:
                  description: PoolPrefix is a network that follows from spec.prefixFrom.
                  properties:
                    prefix:
                      description: 'prefix is the network. Example: "2001:db8:0:1::/64".'
                      type: string
                    since:
                      description: since is when the network entered this state.
                      format: date-time
                      type: string
                    state:
                      description: |-
                        state is Preferred if every Service of the pool has an address in the network,
                        Deprecated while Services keep those that they have, and Expired afterwards.
                      enum:
                      - Preferred
                      - Deprecated
                      - Expired
                      type: string
                  required:
                  - prefix
                  - state
                  type: object
                maxItems: 8
                type: array
                x-kubernetes-list-type: atomic
              ranges:
                description: |-
                  ranges has the first of spec.addresses in one line, for kubectl get. Example:
                  "192.0.2.10-192.0.2.99, 2001:db8::/64".
                type: string
              retiring:
                description: |-
                  retiring are addresses that Services use and that are no longer in
                  spec.addresses. They stay assigned and announced until the Service releases
                  them; they are not assigned again. The first 1000 are listed.
                items:
                  description: |-
                    RetiringAddress is an address that a Service uses and that is no longer in the
                    pool's spec.
                  properties:
                    address:
                      description: 'address is the address. Example: "192.0.2.10".'
                      type: string
                    service:
                      description: |-
                        service is the Service that uses the address, as namespace/name. Example:
                        "shop/web".
                      type: string
                  required:
                  - address
                  - service
                  type: object
                maxItems: 1000
                type: array
                x-kubernetes-list-map-keys:
                - address
                - service
                x-kubernetes-list-type: map
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
