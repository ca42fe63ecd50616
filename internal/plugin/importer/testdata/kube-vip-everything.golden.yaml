# Fairlead's objects for the configuration of kube-vip.
# Settings without an exact equivalent: 4. They are marked by "difference:".
# note: Neither the ConfigMap nor the Services say whether kube-vip announces by ARP or by BGP. This is for ARP; for BGP, write BGPPeers and a BGPAdvertisement instead of the L2Advertisements.
---
# From ConfigMap kube-system/kubevip.
apiVersion: fairlead.dev/v1alpha1
kind: IPAddressPool
metadata:
  name: kubevip-global
spec:
  addresses:
  - 192.168.0.216/29
  - 2001:db8:1::/120
  excludes:
  - 192.168.0.216/32
  - 192.168.0.223/32
  serviceAllocation:
    namespaceSelectors:
    - matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: NotIn
        values:
        - dev
        - shop
  sharing: Cluster
---
# From ConfigMap kube-system/kubevip.
apiVersion: fairlead.dev/v1alpha1
kind: IPAddressPool
metadata:
  name: kubevip-shop
spec:
  addresses:
  - 192.168.1.0/30
  - 192.168.1.8/31
  - 192.168.1.10/32
  excludes:
  - 192.168.1.0/32
  - 192.168.1.3/32
  serviceAllocation:
    namespaces:
    - shop
---
# From ConfigMap kube-system/kubevip.
apiVersion: fairlead.dev/v1alpha1
kind: L2Advertisement
metadata:
  name: kubevip-global
spec:
  interfaces:
  - eth0
  ipAddressPools:
  - kubevip-global
---
# From ConfigMap kube-system/kubevip.
apiVersion: fairlead.dev/v1alpha1
kind: L2Advertisement
metadata:
  name: kubevip-shop
spec:
  interfaces:
  - eth1
  ipAddressPools:
  - kubevip-shop
---
# difference: ConfigMap kube-system/kubevip: data.cidr-dev: not imported: leases cannot be imported; write an IPAddressPool with spec.dhcp, from which Services get new addresses
---
# note: ConfigMap kube-system/kubevip: data.range-blog: not imported: kube-vip ignores it, as there is cidr-global, which it uses before any range; add it if it should be used
---
# note: ConfigMap kube-system/kubevip: data.range-global: not imported: kube-vip ignores it, as there is cidr-global too; add it to that pool if it should be used
---
# note: ConfigMap kube-system/kubevip: data.range-shop: not imported: kube-vip ignores it, as there is cidr-shop too; add it to that pool if it should be used
---
# difference: ConfigMap kube-system/kubevip: data.allow-share-global: in Fairlead Services share an address only if they request it; those that share one now are annotated, annotate new ones with fairlead.dev/allow-shared-ip
---
# difference: ConfigMap kube-system/kubevip: data.colour: not known to this importer; see kube-vip's documentation for what it does
---
# difference: ConfigMap kube-system/kubevip: data.interface-lab: left out, as the namespace has no addresses of its own; write an L2Advertisement with interfaces and serviceSelectors
---
# note: ConfigMap kube-system/kubevip: data.search-order: left out, Fairlead assigns the lowest free address; nothing to do, Services keep what they have
