apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: contour}
spec: {controllerName: projectcontour.io/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: by-address}
spec:
  gatewayClassName: contour
  listeners: [{name: http, protocol: HTTP, port: 80}]
  addresses: [{type: IPAddress, value: 172.30.0.123}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: by-annotation}
spec:
  gatewayClassName: contour
  listeners: [{name: http, protocol: HTTP, port: 80}]
  infrastructure:
    annotations:
      fairlead.dev/loadBalancerIPs: 172.30.0.124
