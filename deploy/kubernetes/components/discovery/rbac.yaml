apiVersion: v1
kind: ServiceAccount
metadata:
  name: akkakv
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: akkakv-discovery
rules:
  - {apiGroups: [""], resources: [pods], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: akkakv-discovery
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: akkakv-discovery}
subjects:
  - {kind: ServiceAccount, name: akkakv}
