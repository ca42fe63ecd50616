# A pool for Gateways: only a Service that asks for one of its addresses gets one.
apiVersion: fairlead.dev/v1alpha1
kind: IPAddressPool
metadata: {name: gateways}
spec: {addresses: ["172.30.0.120-172.30.0.129"], autoAssign: false}
---
apiVersion: fairlead.dev/v1alpha1
kind: L2Advertisement
metadata: {name: gateways}
spec: {ipAddressPools: [gateways]}
---
# You do not write the rest. Implementations create such Services for a Gateway with
#   spec: {addresses: [{type: IPAddress, value: …}]}
#
# Istio:
apiVersion: v1
kind: Service
metadata:
  name: web-istio
  labels: {gateway.networking.k8s.io/gateway-name: web}
spec:
  type: LoadBalancer
  loadBalancerIP: 172.30.0.120
  selector: {gateway.networking.k8s.io/gateway-name: web}
  ports:
    - {name: status-port, port: 15021, appProtocol: tcp}
    - {name: http, port: 80, targetPort: 8080, appProtocol: http}
---
# Envoy Gateway:
apiVersion: v1
kind: Service
metadata: {name: envoy-web}
spec:
  type: LoadBalancer
  externalIPs: [172.30.0.121]
  externalTrafficPolicy: Local
  selector: {gateway.envoyproxy.io/owning-gateway-name: web}
  ports: [{name: http-80, port: 80, targetPort: 8080}]
---
# Cilium:
apiVersion: v1
kind: Service
metadata:
  name: cilium-gateway-web
  annotations: {io.cilium/lb-ipam-ips: 172.30.0.122}
spec:
  type: LoadBalancer
  ports: [{name: port-80, port: 80, targetPort: 8080}]
---
# NGINX Gateway Fabric:
apiVersion: v1
kind: Service
metadata: {name: web-nginx}
spec:
  type: LoadBalancer
  externalIPs: [172.30.0.123]
  externalTrafficPolicy: Local
  selector: {gateway.networking.k8s.io/gateway-name: web}
  ports: [{name: port-80, port: 80, targetPort: 8080}]
