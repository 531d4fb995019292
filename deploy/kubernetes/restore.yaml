# One restore, in the steps of docs/operating/backups.md. For the backups of the CronJob, use the claim akkakv-backups.
apiVersion: batch/v1
kind: Job
metadata:
  generateName: akkakv-restore-
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {app: akkakv-restore}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: restore
          image: akkakv-cli
          imagePullPolicy: IfNotPresent
          env:
            # .NET needs a writable home directory to verify certificates.
            - {name: HOME, value: /tmp}
          args:
            - restore
            - /backups
            # - --at=2030-01-31T12:00:00Z
            - --dry-run
            - --endpoint=https://akkakv:7001
            - --ca=/run/akkakv/ca.crt
            - --cert=/run/akkakv/client.admin.pem
          resources:
            requests: {cpu: 250m, memory: 1Gi}
            limits: {memory: 1Gi}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: backups, mountPath: /backups, readOnly: true}
            - {name: scratch, mountPath: /tmp}
            - {name: login, mountPath: /run/akkakv, readOnly: true}
      volumes:
        - name: backups
          persistentVolumeClaim: {claimName: akkakv-follow}
        - name: scratch
          emptyDir: {}
        - name: login
          secret: {secretName: akkakv-restore, defaultMode: 0440}
