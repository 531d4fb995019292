# For a program that embeds a node and finds its Akka cluster through the Kubernetes API. The server needs none of this.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [rbac.yaml]
patches:
  - target: {kind: StatefulSet}
    patch: |
      - {op: add, path: /spec/template/spec/serviceAccountName, value: akkakv}
      - {op: add, path: /spec/template/spec/automountServiceAccountToken, value: true}
