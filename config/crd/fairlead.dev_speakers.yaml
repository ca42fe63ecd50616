---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.22.0
  name: speakers.fairlead.dev
spec:
  group: fairlead.dev
  names:
    categories:
    - fairlead
    kind: Speaker
    listKind: SpeakerList
    plural: speakers
    singular: speaker
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.gossipEndpoint
      name: Endpoint
      type: string
    - jsonPath: .status.version
      name: Version
      type: string
    - jsonPath: .status.ownedAddresses
      name: L2
      type: integer
    - jsonPath: .status.sessions
      name: BGP
      type: string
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
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          Speaker is the state of the speaker on one node. It has the node's name, and
          only that speaker writes it; the other speakers read its endpoint. It has no
          configuration. Annotations on it drain the speaker or move addresses to it.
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
          status:
            description: status is the state of the speaker.
            properties:
              bgpSessions:
                description: bgpSessions are the BGP sessions that are configured
                  for this speaker.
                items:
                  description: SpeakerBGPSession is a BGP session that is configured
                    for a speaker.
                  properties:
                    bfd:
                      description: |-
                        bfd is the state of the BFD session that monitors the path (RFC 5880, 6.2);
                        absent without BFD.
                      enum:
                      - AdminDown
                      - Down
                      - Init
                      - Up
                      type: string
                    lastError:
                      description: |-
                        lastError is why the session last failed or could not be established. It stays
                        after the session is established again.
                      type: string
                    note:
                      description: |-
                        note is what an established session lacks, such as the routes of a family that
                        the router does not accept.
                      type: string
                    peer:
                      description: peer is the name of the BGPPeer.
                      type: string
                    prefixes:
                      description: prefixes is the number of routes that this speaker
                        advertises in the session.
                      format: int32
                      type: integer
                    reason:
                      description: |-
                        reason is a CamelCase reason, as in conditions, why there is no session, or why
                        the session differs from the BGPPeer's spec. Example: "SecretNotFound".
                      type: string
                    since:
                      description: since is when the session entered this state.
                      format: date-time
                      type: string
                    state:
                      description: state is the state of the session (RFC 4271, 8.2.2).
                      enum:
                      - Idle
                      - Connect
                      - Active
                      - OpenSent
                      - OpenConfirm
                      - Established
                      type: string
                  required:
                  - peer
                  - state
                  type: object
                maxItems: 1024
                type: array
                x-kubernetes-list-map-keys:
                - peer
                x-kubernetes-list-type: map
              clockOffset:
                description: |-
                  clockOffset is the offset of the node's clock from the API server's: positive
                  if it is ahead, negative if it is behind, "0s" within 5 seconds. Absent until
                  it is known. Example: "-1m30s".
                type: string
              conditions:
                description: |-
                  conditions: Ready is True if the speaker has joined the other speakers and
                  announces its addresses. Moved is the result of the last requested move,
                  KubeProxyHealthy whether the node's kube-proxy works, NetworkReady whether no
                  kernel setting or network condition interferes with announcing, ClockInSync
                  whether the node's clock agrees with the API server's, StateSaved whether the
                  speaker could save what it needs to start without the API server.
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
              conflicts:
                description: |-
                  conflicts are addresses of this speaker that another host
                  uses too. The first 256 are listed.
                items:
                  description: |-
                    SpeakerConflict is another host, not a node of the cluster, that uses an address of the
                    speaker.
                  properties:
                    address:
                      description: 'address is the address. Example: "192.0.2.100".'
                      type: string
                    announced:
                      description: |-
                        announced says that this speaker announced the address before the host was
                        detected. Otherwise the host used it first, and a Service that did not request
                        this address is assigned another one.
                      type: boolean
                    answers:
                      description: |-
                        answers says that the host replied to a unicast query for the address. If it
                        did not, the frames with its MAC may be forged.
                      type: boolean
                    defended:
                      description: |-
                        defended says that the speaker announces the address nevertheless. Otherwise it
                        does not announce it, and probes every ten seconds whether the address is free.
                      type: boolean
                    interface:
                      description: interface is the name of the network interface
                        on which the host was detected.
                      type: string
                    mac:
                      description: 'mac is the host''s hardware address. Example:
                        "02:00:5e:00:53:99".'
                      type: string
                    serviceCount:
                      description: serviceCount is the number of Services that use
                        the address.
                      format: int32
                      type: integer
                    services:
                      description: |-
                        services are the first few of the Services that use the address, as
                        namespace/name; serviceCount is the number of all.
                      items:
                        type: string
                      maxItems: 1024
                      type: array
                      x-kubernetes-list-type: set
                  required:
                  - address
                  - interface
                  type: object
                maxItems: 256
                type: array
                x-kubernetes-list-type: atomic
              gossip:
                description: |-
                  gossip is the state of the gossip with the other speakers. Absent until the
                  speaker has joined them.
                properties:
                  connectedSpeakers:
                    description: |-
                      connectedSpeakers is the number of speakers in this speaker's group, including
                      itself. Only the first 3 speakers of a group, by name, report it: if all did,
                      each failure of a node would change all Speakers.
                    format: int32
                    type: integer
                  keyFault:
                    description: |-
                      keyFault is why the speaker does not use all gossip keys in the Secret; empty
                      if it uses all.
                    type: string
                  missingSpeakers:
                    description: |-
                      missingSpeakers are the nodes that have a Speaker and whose speakers are not in
                      the group. The first 5 are listed, by the speakers that report
                      connectedSpeakers.
                    items:
                      type: string
                    maxItems: 5
                    type: array
                    x-kubernetes-list-type: atomic
                  unheardSpeakers:
                    description: |-
                      unheardSpeakers are the nodes from whose speakers this one has received
                      nothing for 5 seconds although other speakers report them as alive. The first
                      5 are listed.
                    items:
                      type: string
                    maxItems: 5
                    type: array
                    x-kubernetes-list-type: atomic
                  unheardSpeakersCount:
                    description: unheardSpeakersCount is the number of such speakers.
                    format: int32
                    type: integer
                type: object
              gossipEndpoint:
                description: |-
                  gossipEndpoint is the address and port at which the other speakers reach this
                  one. Examples: "192.0.2.11:7946", "[2001:db8::11]:7946".
                type: string
              gossipKeys:
                description: |-
                  gossipKeys are the fingerprints of the gossip keys of this speaker, from
                  Secret fairlead-gossip: first data.key, with which it encrypts, then the
                  others, which it also accepts, by name. Example: "3f9a0c51".
                items:
                  maxLength: 64
                  type: string
                maxItems: 16
                type: array
                x-kubernetes-list-type: atomic
              hostAddresses:
                description: |-
                  hostAddresses are the node's addresses on other interfaces, such as a loopback
                  interface, a tunnel or a container bridge. They are not assigned to Services.
                  The first 256 are listed.
                items:
                  description: SpeakerHostAddress is an address of a node.
                  properties:
                    address:
                      description: 'address is the address. Example: "192.0.2.10".'
                      type: string
                    interface:
                      description: 'interface is the name of the network interface
                        of the address. Example: "lo".'
                      type: string
                  required:
                  - address
                  - interface
                  type: object
                maxItems: 256
                type: array
                x-kubernetes-list-map-keys:
                - address
                x-kubernetes-list-type: map
              interfaces:
                description: interfaces are the network interfaces on which the speaker
                  can announce.
                items:
                  description: SpeakerInterface is a network interface on which a
                    speaker can announce.
                  properties:
                    addresses:
                      description: |-
                        addresses are the interface's addresses with the prefix lengths of their
                        subnets. Example: ["192.0.2.11/24"].
                      items:
                        type: string
                      maxItems: 1024
                      type: array
                      x-kubernetes-list-type: set
                    deprecated:
                      description: |-
                        deprecated are the IPv6 subnets in which all addresses of the interface are
                        deprecated (RFC 4862, 5.5.4). Example: ["2001:db8::/64"].
                      items:
                        type: string
                      maxItems: 1024
                      type: array
                      x-kubernetes-list-type: set
                    fails:
                      description: |-
                        fails are the IP families for which the speaker could not open the interface;
                        see the condition Ready. Other nodes announce their addresses. Example:
                        ["IPv6"].
                      items:
                        description: 'IPFamily is an IP family: IPv4 or IPv6.'
                        enum:
                        - IPv4
                        - IPv6
                        type: string
                      maxItems: 2
                      type: array
                      x-kubernetes-list-type: set
                    gateways:
                      description: 'gateways are the routers of these default routes.
                        Example: ["192.0.2.1"].'
                      items:
                        type: string
                      maxItems: 16
                      type: array
                      x-kubernetes-list-type: set
                    internal:
                      description: |-
                        internal says that, according to its name or kind, the interface leads to
                        containers or into a tunnel: addresses are announced on it only by
                        L2Advertisements that name it.
                      type: boolean
                    mac:
                      description: 'mac is the interface''s hardware address. Example:
                        "02:00:5e:00:53:01".'
                      type: string
                    name:
                      description: 'name is the interface''s name. Example: "eth0".'
                      type: string
                    onLink:
                      description: |-
                        onLink are further networks whose hosts are reached directly on the interface:
                        the node has a route to them without a gateway. Example: ["2001:db8::/64"].
                      items:
                        type: string
                      maxItems: 64
                      type: array
                      x-kubernetes-list-type: set
                    silent:
                      description: |-
                        silent says that the interface is up, and that neither other nodes nor the
                        gateway answer there. Other nodes are preferred for the addresses of its network.
                      type: boolean
                    up:
                      description: up says that the interface is administratively
                        up and has a carrier.
                      type: boolean
                    uplinkFor:
                      description: |-
                        uplinkFor are the IP families whose default route leaves by the interface.
                        Example: ["IPv4"].
                      items:
                        description: 'IPFamily is an IP family: IPv4 or IPv6.'
                        enum:
                        - IPv4
                        - IPv6
                        type: string
                      maxItems: 2
                      type: array
                      x-kubernetes-list-type: set
                  required:
                  - name
                  type: object
                maxItems: 1024
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              layer2:
                description: |-
                  layer2 are the addresses that this speaker announces by ARP and NDP. The first
                  4096 are listed.
                items:
                  description: SpeakerAddress is an address that a speaker announces.
                  properties:
                    address:
                      description: 'address is the address. Example: "192.0.2.100".'
                      type: string
                    epoch:
                      description: |-
                        epoch counts the takeovers of the address. If several speakers report the
                        address, the one with the highest term, and of those the one with the
                        highest epoch, is its owner. Example: 3.
                      format: int64
                      type: integer
                    interfaces:
                      description: interfaces are the names of the network interfaces
                        on which it is announced.
                      items:
                        type: string
                      maxItems: 1024
                      type: array
                      x-kubernetes-list-type: atomic
                    serviceCount:
                      description: serviceCount is the number of Services that use
                        the address.
                      format: int32
                      type: integer
                    services:
                      description: |-
                        services are the first few of the Services that use the address, as
                        namespace/name; serviceCount is the number of all. Example: ["shop/web"].
                      items:
                        type: string
                      maxItems: 1024
                      type: array
                      x-kubernetes-list-type: atomic
                    since:
                      description: since is when this speaker became the owner of
                        the address.
                      format: date-time
                      type: string
                    term:
                      description: |-
                        term is that of the gossip Secret when the address was taken over. Example:
                        1767225600.
                      format: int64
                      type: integer
                  required:
                  - address
                  type: object
                maxItems: 4096
                type: array
                x-kubernetes-list-type: atomic
              movedAddresses:
                description: |-
                  movedAddresses are the addresses that this speaker took over at the last
                  request of a user (annotations fairlead.dev/take and fairlead.dev/rebalance).
                  The last 64 are listed.
                items:
                  type: string
                maxItems: 64
                type: array
                x-kubernetes-list-type: atomic
              observations:
                description: |-
                  observations are the results of this speaker's probes, mDNS names and DHCP leases.
                  At most 2048 are listed: leases first, then failures.
                items:
                  description: |-
                    SpeakerObservation is the state of an mDNS name if it has a name, of a DHCP lease if it
                    has a clientID, and of a probe otherwise.
                  properties:
                    address:
                      description: address is the address that it is about; absent
                        for a lease without one.
                      type: string
                    clientID:
                      description: clientID identifies the lease in status.leases
                        of its pool.
                      type: string
                    leased:
                      description: leased is the address that the DHCP server has
                        leased in place of address.
                      type: string
                    message:
                      description: message has the details.
                      type: string
                    name:
                      description: 'name is the mDNS name without ".local". Example:
                        "grafana".'
                      type: string
                    port:
                      description: port is the TCP port of the probe; absent if only
                        ARP or NDP is tested.
                      format: int32
                      type: integer
                    reason:
                      description: 'reason is the result, as in conditions. Example:
                        "Reachable".'
                      type: string
                    since:
                      description: since is when the speaker first had this result.
                      format: date-time
                      type: string
                  required:
                  - reason
                  type: object
                maxItems: 2048
                type: array
                x-kubernetes-list-type: atomic
              ownedAddresses:
                default: 0
                description: |-
                  ownedAddresses is the number of addresses that this speaker announces by ARP
                  and NDP.
                format: int32
                type: integer
              packetLoss:
                description: |-
                  packetLoss is true if other nodes are preferred to this one, because it loses
                  clearly more packets than they do.
                type: boolean
              sessions:
                description: |-
                  sessions is the number of established BGP sessions and the number of
                  configured ones. Example: "2/2".
                type: string
              version:
                description: 'version is the speaker''s version. Example: "v0.1.0".'
                type: string
            type: object
        type: object
    served: true
    storage: true
    subresources:
      status: {}
