# A continuous backup. It needs the image akkakv-cli and the secret akkakv-backup; see docs/operating/backups.md.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [deployment.yaml]
