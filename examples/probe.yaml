# Another node tests each address. The result is the condition fairlead.dev/Reachable.
apiVersion: fairlead.dev/v1alpha1
kind: IPAddressPool
metadata: {name: lan}
spec:
  addresses: ["172.30.0.100-172.30.0.119", "fd30::100-fd30::119"]
  probe: {periodSeconds: 30}
---
apiVersion: fairlead.dev/v1alpha1
kind: L2Advertisement
metadata: {name: lan}
