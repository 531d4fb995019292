# Clients reach only HTTP, where they must log in.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: akkakv
spec:
  podSelector:
    matchLabels: {app: akkakv}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 7001}]
    - ports: [{port: 7101}, {port: 7201}]
      from:
        - podSelector:
            matchLabels: {app: akkakv}
