# Two Services with different pods on one address, and both see the addresses of their clients.
# They must name the address. A node with ready pods of both announces it.
apiVersion: v1
kind: Service
metadata:
  name: web
  annotations: {fairlead.dev/allow-shared-ip: front, fairlead.dev/loadBalancerIPs: 172.30.0.130}
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local
  selector: {app: web}
  ports: [{name: http, port: 80, targetPort: 8080}]
---
apiVersion: v1
kind: Service
metadata:
  name: ssh
  annotations: {fairlead.dev/allow-shared-ip: front, fairlead.dev/loadBalancerIPs: 172.30.0.130}
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local
  selector: {app: ssh}
  ports: [{name: ssh, port: 22, targetPort: 2222}]
