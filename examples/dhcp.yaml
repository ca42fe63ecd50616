# Services get their addresses from the DHCP servers of the local network.
apiVersion: fairlead.dev/v1alpha1
kind: IPAddressPool
metadata: {name: lan}
spec:
  dhcp:
    subnets: [172.30.0.0/24, "fd30::/64"]
---
apiVersion: fairlead.dev/v1alpha1
kind: L2Advertisement
metadata: {name: lan}
