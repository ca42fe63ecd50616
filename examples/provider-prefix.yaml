# Fixed IPv4 addresses, and IPv6 addresses that follow the prefix of the provider.
apiVersion: fairlead.dev/v1alpha1
kind: IPAddressPool
metadata: {name: lan}
spec:
  addresses: ["172.30.0.100-172.30.0.119"]
  prefixFrom:
    range: "::1000-::1fff"
---
apiVersion: fairlead.dev/v1alpha1
kind: L2Advertisement
metadata: {name: lan}
