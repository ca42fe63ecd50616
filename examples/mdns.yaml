# Each Service is NAME.local on the local network.
apiVersion: fairlead.dev/v1alpha1
kind: IPAddressPool
metadata: {name: lan}
spec:
  addresses: ["172.30.0.100-172.30.0.119", "fd30::100-fd30::119"]
  mdns: All
---
apiVersion: fairlead.dev/v1alpha1
kind: L2Advertisement
metadata: {name: lan}
