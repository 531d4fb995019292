# Gives each pod a DNS name. Nodes must find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: akkakv-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: akkakv}
  ports:
    - {name: client, port: 7001, targetPort: http}
    - {name: peers, port: 7101, targetPort: peers}
    - {name: akka, port: 7201, targetPort: akka}
---
# For clients: the nodes that are ready.
apiVersion: v1
kind: Service
metadata:
  name: akkakv
spec:
  selector: {app: akkakv}
  ports:
    - {name: client, port: 7001, targetPort: http}
