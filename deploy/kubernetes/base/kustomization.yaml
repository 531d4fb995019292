# Three nodes with TLS and logins. They need the secrets akkakv-certs and akkakv-context; see docs/operating/deployment.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: akkakv
resources: [statefulset.yaml, services.yaml, disruption-budget.yaml]
