# One node for each machine, spread over three zones. Set your image, and the sizes before the first apply.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: akkakv
resources: [../../base, network-policy.yaml]
images:
  - {name: akkakv, newName: registry.example.com/akkakv, newTag: 0.1.0}
replicas:
  - {name: akkakv, count: 3}
patches:
  - path: placement.yaml
  - target: {kind: StatefulSet}
    patch: |
      - {op: replace, path: /spec/volumeClaimTemplates/0/spec/resources/requests/storage, value: 100Gi}
