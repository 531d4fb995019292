# For a Kubernetes on your own machine: no TLS, no logins, no secrets. Every pod can read and change all data.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../../base]
patches:
  - path: insecure.yaml
