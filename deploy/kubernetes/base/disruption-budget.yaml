# Any two nodes may be two of the three owners of a key, however large the cluster is.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: akkakv
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: akkakv}
