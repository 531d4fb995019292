apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: akkakv
spec:
  template:
    spec:
      containers:
        - name: akkakv
          args:
            - --Cluster:Founders=akkakv-0,akkakv-1,akkakv-2
            - --Cluster:EndpointPattern={name}.akkakv-nodes.$(POD_NAMESPACE).svc:7101
            - --Cluster:HttpPattern=http://{name}.akkakv-nodes.$(POD_NAMESPACE).svc:7001
            - --Cluster:WithoutMajority=refuse
            - --Security:AllowedHosts=akkakv.$(POD_NAMESPACE),akkakv.$(POD_NAMESPACE).svc,akkakv.$(POD_NAMESPACE).svc.cluster.local,$(AKKAKV__NODE__NAME).akkakv-nodes.$(POD_NAMESPACE).svc.cluster.local
            - --insecure
          startupProbe: {httpGet: {scheme: HTTP}}
          livenessProbe: {httpGet: {scheme: HTTP}}
          readinessProbe: {httpGet: {scheme: HTTP}}
          resources:
            requests: {cpu: 100m, memory: 256Mi}
          volumeMounts:
            - {mountPath: /run/akkakv/certs, $patch: delete}
            - {mountPath: /run/akkakv/context, $patch: delete}
      volumes: null
