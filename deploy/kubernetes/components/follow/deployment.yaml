# Choose a storage class that does not fail together with the volumes of the nodes.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: akkakv-follow
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 100Gi}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: akkakv-follow
spec:
  # Only one follower can use a directory. Without "replicas" here, an apply does not undo a scale to 0 for a restore.
  strategy: {type: Recreate}
  selector:
    matchLabels: {app: akkakv-follow}
  template:
    metadata:
      labels: {app: akkakv-follow}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: follow
          image: akkakv-cli
          imagePullPolicy: IfNotPresent
          env:
            # .NET needs a writable home directory to verify certificates.
            - {name: HOME, value: /tmp}
          args:
            - backup
            - follow
            - --to=/backups
            - --keep-for=7d
            - --endpoint=https://akkakv:7001
            - --ca=/run/akkakv/ca.crt
            - --cert=/run/akkakv/client.backup.pem
          resources:
            requests: {cpu: 250m, memory: 1Gi}
            limits: {memory: 1Gi}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: backups, mountPath: /backups}
            - {name: scratch, mountPath: /tmp}
            - {name: login, mountPath: /run/akkakv, readOnly: true}
      volumes:
        - name: backups
          persistentVolumeClaim: {claimName: akkakv-follow}
        - name: scratch
          emptyDir: {}
        - name: login
          secret: {secretName: akkakv-backup, defaultMode: 0440}
