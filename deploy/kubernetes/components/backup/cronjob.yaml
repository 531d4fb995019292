# Choose a storage class that does not fail together with the volumes of the nodes.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: akkakv-backups
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 100Gi}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: akkakv-backup
spec:
  schedule: 20 */6 * * *
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      template:
        metadata:
          labels: {app: akkakv-backup}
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
            - name: backup
              image: akkakv-cli
              imagePullPolicy: IfNotPresent
              env:
                # .NET needs a writable home directory to verify certificates.
                - {name: HOME, value: /tmp}
              args:
                - backup
                - create
                - --to=/backups
                - --without-unreachable
                - --keep=4
                - --keep-daily=7
                - --keep-weekly=4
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
              persistentVolumeClaim: {claimName: akkakv-backups}
            - name: scratch
              emptyDir: {}
            - name: login
              secret: {secretName: akkakv-backup, defaultMode: 0440}
