# Fairlead's objects for the configuration of kube-vip.
# Settings without an exact equivalent: 4. They are marked by "difference:".
# note: Neither the ConfigMap nor the Services say whether kube-vip announces by ARP or by BGP. This is for ARP; for BGP, write BGPPeers and a BGPAdvertisement instead of the L2Advertisements.
---
# From the addresses that Services request.
apiVersion: fairlead.dev/v1alpha1
kind: IPAddressPool
metadata:
  name: kubevip-requested
spec:
  addresses:
  - 192.168.0.10-192.168.0.11
  - 2001:db8::10/128
  autoAssign: false
  sharing: Cluster
---
# From the addresses that Services request.
apiVersion: fairlead.dev/v1alpha1
kind: IPAddressPool
metadata:
  name: kubevip-requested-ens192
spec:
  addresses:
  - 10.0.0.5/32
  autoAssign: false
---
# From the addresses that Services request.
apiVersion: fairlead.dev/v1alpha1
kind: L2Advertisement
metadata:
  name: kubevip-requested
spec:
  ipAddressPools:
  - kubevip-requested
---
# From the addresses that Services request.
apiVersion: fairlead.dev/v1alpha1
kind: L2Advertisement
metadata:
  name: kubevip-requested-ens192
spec:
  interfaces:
  - ens192
  ipAddressPools:
  - kubevip-requested-ens192
---
# From Service dns/dns-tcp.
# The Service gets annotations. --apply writes them; or run:
#   kubectl annotate service --overwrite --namespace dns dns-tcp fairlead.dev/allow-shared-ip=192.168.0.11 fairlead.dev/loadBalancerIPs=192.168.0.11
---
# From Service dns/dns-udp.
# The Service gets annotations. --apply writes them; or run:
#   kubectl annotate service --overwrite --namespace dns dns-udp fairlead.dev/allow-shared-ip=192.168.0.11 fairlead.dev/loadBalancerIPs=192.168.0.11
---
# From Service shop/other-interface.
# note: Service shop/other-interface: spec.loadBalancerClass: Fairlead handles class kube-vip.io/kube-vip-class only if the chart's value loadBalancerClass is set to it; a class cannot be changed, so set that value, or recreate the Service with fairlead.dev/fairlead
# difference: Service shop/other-interface: annotation kube-vip.io/egress: Fairlead does not change the source address of outgoing connections; keep kube-vip for this Service, or use an egress gateway of the CNI
# The Service gets annotations. --apply writes them; or run:
#   kubectl annotate service --overwrite --namespace shop other-interface fairlead.dev/loadBalancerIPs=10.0.0.5
---
# From Service shop/web.
# The Service gets annotations. --apply writes them; or run:
#   kubectl annotate service --overwrite --namespace shop web fairlead.dev/loadBalancerIPs=192.168.0.10,2001:db8::10
---
# difference: Service shop/dhcp: annotation kube-vip.io/loadbalancerIPs: 0.0.0.0 stands for an address by DHCP; request a pool with spec.dhcp instead
# difference: Service shop/dhcp: annotation kube-vip.io/loadbalancerHostname: Fairlead registers no names by DHCP; use external-dns, or the annotation fairlead.dev/mdns-name
---
# difference: Service shop/ignored: annotation kube-vip.io/ignore: kube-vip ignores this Service, and Fairlead handles every Service without a class; recreate it with the loadBalancerClass of the load balancer that is to handle it
