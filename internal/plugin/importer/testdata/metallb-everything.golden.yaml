# Fairlead's objects for the configuration of MetalLB.
# Settings without an exact equivalent: 2. They are marked by "difference:".
# note: MetalLB lets Services of any namespace share an address, so the pools have sharing: Cluster. Remove it to use Fairlead's default, Namespace.
---
# From the password of BGPPeer metallb-system/old.
apiVersion: v1
data:
  password: aHVudGVyMg==
kind: Secret
metadata:
  name: bgppeer-old
  namespace: fairlead-system
type: kubernetes.io/basic-auth
---
# From the password of BGPPeer metallb-system/tor-a.
apiVersion: v1
data:
  password: c2VjcmV0
kind: Secret
metadata:
  name: tor-a
  namespace: fairlead-system
type: kubernetes.io/basic-auth
---
# From BFDProfile metallb-system/fast.
# difference: BFDProfile metallb-system/fast: spec.echoMode: left out, Fairlead sends no echo packets; reduce receiveInterval and transmitInterval to detect a failure sooner
# note: BFDProfile metallb-system/fast: spec.echoInterval: left out, Fairlead sends no echo packets; nothing to do
apiVersion: fairlead.dev/v1alpha1
kind: BFDProfile
metadata:
  name: fast
spec:
  detectMultiplier: 5
  minimumTTL: 253
  passiveMode: true
  receiveInterval: 100
---
# From Community metallb-system/names.
# note: Community metallb-system/names: spec.communities[0].name: "Backup_Path" is "backup-path" in Fairlead, where an alias has lower-case letters, digits and "-", and is no well-known name
# note: Community metallb-system/names: spec.communities[1].name: "no-advertise" is "no-advertise-alias" in Fairlead, where an alias has lower-case letters, digits and "-", and is no well-known name
# difference: Community metallb-system/names: spec.communities[2].value: left out: "65536:1" has a number above 65535, the maximum of each half; write a large community instead, such as "large:65536:1:0"
apiVersion: fairlead.dev/v1alpha1
kind: Community
metadata:
  name: names
spec:
  communities:
  - name: backup-path
    value: 65000:80
  - name: no-advertise-alias
    value: 65535:65282
---
# From BGPPeer metallb-system/old.
# note: BGPPeer metallb-system/old: spec.enableGracefulRestart: graceful restart is not enabled, and it is by default in Fairlead; write gracefulRestart: false to disable it
# note: BGPPeer metallb-system/old: spec.password: it is written into Secret fairlead-system/bgppeer-old, as BGPPeers of Fairlead have no password in plain text
# note: BGPPeer metallb-system/old: spec.dualStackAddressFamily: not set, and the pools have both families: MetalLB 0.14 and older advertise both in this session, newer versions only IPv6, and Fairlead both; to advertise only one, write families: [IPv6]
apiVersion: fairlead.dev/v1alpha1
kind: BGPPeer
metadata:
  name: old
spec:
  myASN: 64512
  passwordSecret:
    name: bgppeer-old
  peerASN: 64512
  peerAddress: 2001:db8::1
  peerPort: 1179
---
# From BGPPeer metallb-system/tor-a.
apiVersion: fairlead.dev/v1alpha1
kind: BGPPeer
metadata:
  name: tor-a
spec:
  bfdProfile: fast
  connectTime: 5s
  ebgpMultiHop: true
  families:
  - IPv4
  keepaliveTime: 10s
  myASN: 64512
  nodeSelectors:
  - matchLabels:
      kubernetes.io/hostname: n1
  passwordSecret:
    name: tor-a
  peerASN: 64513
  peerAddress: 192.0.2.1
  routerID: 192.0.2.11
  sourceAddress: 192.0.2.11
  vrf: red
---
# From BGPPeer metallb-system/unnumbered.
apiVersion: fairlead.dev/v1alpha1
kind: BGPPeer
metadata:
  name: unnumbered
spec:
  dynamicASN: external
  gracefulRestart: false
  holdTime: 9s
  interface: eth1
  keepaliveTime: 3s
  myASN: 64512
---
# From IPAddressPool metallb-system/public.
apiVersion: fairlead.dev/v1alpha1
kind: IPAddressPool
metadata:
  labels:
    zone: dmz
  name: public
spec:
  addresses:
  - 203.0.113.16/28
  - 198.51.100.10-198.51.100.20
  - 2001:db8:0:1::/64
  autoAssign: false
  avoidBuggyIPs: true
  serviceAllocation:
    namespaceSelectors:
    - matchLabels:
        tier: public
    namespaces:
    - shop
    - blog
    priority: 50
    serviceSelectors:
    - matchExpressions:
      - key: app
        operator: In
        values:
        - web
        - mail
  sharing: Cluster
---
# From BGPAdvertisement metallb-system/bgp.
apiVersion: fairlead.dev/v1alpha1
kind: BGPAdvertisement
metadata:
  name: bgp
spec:
  aggregationLength: 24
  communities:
  - "65000:1"
  - large:65000:1:2
  - backup-path
  - no-advertise-alias
  ipAddressPools:
  - public
  localPref: 100
  nodeSelectors:
  - matchLabels:
      rack: a
  peers:
  - tor-a
---
# From L2Advertisement metallb-system/l2.
apiVersion: fairlead.dev/v1alpha1
kind: L2Advertisement
metadata:
  name: l2
spec:
  interfaces:
  - eth1
  - bond0
  ipAddressPoolSelectors:
  - matchLabels:
      zone: dmz
  ipAddressPools:
  - public
  nodeSelectors:
  - matchLabels:
      kubernetes.io/hostname: n1
  - matchLabels:
      kubernetes.io/hostname: n2
---
# note: Community metallb-system/empty: spec.communities: not imported: it has no alias, and a Community of Fairlead needs at least one; nothing to do
