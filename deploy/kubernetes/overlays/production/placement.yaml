apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: akkakv
spec:
  template:
    spec:
      topologySpreadConstraints:
        - $patch: replace
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          minDomains: 3
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {app: akkakv}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: akkakv}
      containers:
        - name: akkakv
          env:
            # Without a CPU limit the node would start an event loop for each core of the machine.
            - {name: AKKAKV__NODE__LOOPS, value: "2"}
          resources:
            requests: {cpu: "2", memory: 4Gi}
            limits: {memory: 4Gi}
