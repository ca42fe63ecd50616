# Addresses are never announced on Wi-Fi or a VPN. That of the Service "game" is also
# announced while it is scaled to zero, so that clients are refused at once.
apiVersion: fairlead.dev/v1alpha1
kind: IPAddressPool
metadata: {name: lan}
spec: {addresses: ["172.30.0.100-172.30.0.149"]}
---
apiVersion: fairlead.dev/v1alpha1
kind: L2Advertisement
metadata: {name: lan}
spec: {excludeInterfaces: ["wlan*", "zt*"]}
---
apiVersion: v1
kind: Service
metadata:
  name: game
  annotations: {fairlead.dev/announce-without-endpoints: "true"}
spec:
  type: LoadBalancer
  selector: {app: game}
  ports: [{name: http, port: 80, targetPort: 8080}]
