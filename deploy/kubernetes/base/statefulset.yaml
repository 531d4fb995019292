apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: akkakv
spec:
  replicas: 3
  serviceName: akkakv-nodes
  # No founder is ready before all of them run, and no node without a quorum. So the pods must start together.
  podManagementPolicy: Parallel
  # With Parallel, the controller's own rollout deletes a pod while another is unready, and ignores the disruption budget.
  # Run deploy/kubernetes/rollout instead. The null removes the default from an existing StatefulSet.
  updateStrategy:
    type: OnDelete
    rollingUpdate: null
  # A restarted node receives its hints before the next one stops.
  minReadySeconds: 30
  selector:
    matchLabels: {app: akkakv}
  template:
    metadata:
      labels: {app: akkakv}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: akkakv}
      containers:
        - name: akkakv
          image: akkakv
          imagePullPolicy: IfNotPresent
          env:
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            - name: AKKAKV__NODE__NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            # Kubernetes 1.35 and later copy this label from the machine to the pod.
            - name: AKKAKV__NODE__ZONE
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}
          args:
            # Keep this list when you change the number of replicas. Further pods join these three.
            - --Cluster:Founders=akkakv-0,akkakv-1,akkakv-2
            - --Cluster:EndpointPattern={name}.akkakv-nodes.$(POD_NAMESPACE).svc:7101
            - --Cluster:HttpPattern=https://{name}.akkakv-nodes.$(POD_NAMESPACE).svc:7001
            - --Cluster:WithoutMajority=refuse
            - --Cluster:ContextSecret=file:/run/akkakv/context/secret
            - --certs=/run/akkakv/certs
          ports:
            - {name: http, containerPort: 7001}
            - {name: peers, containerPort: 7101}
            - {name: akka, containerPort: 7201}
          # /alive also responds while a large store opens.
          startupProbe:
            httpGet: {path: /alive, port: http, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /alive, port: http, scheme: HTTPS}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /ready, port: http, scheme: HTTPS}
            periodSeconds: 5
            timeoutSeconds: 5
          lifecycle:
            # Gives the service time to remove the pod. Then SIGTERM drains the node, which stays a member.
            preStop:
              sleep: {seconds: 5}
          resources:
            requests: {cpu: 500m, memory: 1Gi}
            limits: {memory: 1Gi}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /home/app}
            - {name: certs, mountPath: /run/akkakv/certs, readOnly: true}
            - {name: context, mountPath: /run/akkakv/context, readOnly: true}
      volumes:
        - name: certs
          secret: {secretName: akkakv-certs, defaultMode: 0440}
        - name: context
          secret: {secretName: akkakv-context, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
