# The routers of a network connect to the nodes, and may test them by BFD echo packets.
apiVersion: fairlead.dev/v1alpha1
kind: IPAddressPool
metadata: {name: routed}
spec: {addresses: [10.30.0.0/24]}
---
apiVersion: fairlead.dev/v1alpha1
kind: BFDProfile
metadata: {name: echo}
spec: {echoReceiveInterval: 300}
---
apiVersion: fairlead.dev/v1alpha1
kind: BGPPeer
metadata: {name: routers}
spec: {myASN: 64513, peerASN: 64512, passive: true, listenRange: 172.30.0.0/29, bfdProfile: echo}
---
apiVersion: fairlead.dev/v1alpha1
kind: BGPAdvertisement
metadata: {name: all}
