# From a list of manifests: the pod $number of the StatefulSet, for start_container, with its DNS name and the URLs of its probes.
.[] | select(.kind == "StatefulSet")
| "\(.metadata.name)-\($number)" as $name
| {"metadata.name": $name, "metadata.namespace": .metadata.namespace,
  "metadata.labels['topology.kubernetes.io/zone']": "zone-\(($number | tonumber) % 3)"} as $fields
| "\($name).\(.spec.serviceName).\(.metadata.namespace).svc" as $host
| ([(.spec.volumeClaimTemplates[].metadata | {(.name): "\(.name)-\($name)"}),
    (.spec.template.spec.volumes[]? | {(.name): .secret.secretName})] | add) as $volumes
| .spec.template.spec.containers[0]
| (.env | map({(.name): (.value // $fields[.valueFrom.fieldRef.fieldPath])}) | add) as $variables
| (.ports | map({(.name): .containerPort}) | add) as $ports
| def url: .httpGet | "\(.scheme)://ADDRESS:\($ports[.port])\(.path)";
  {
    host: $host,
    env: $variables,
    args: .args | map(gsub("\\$\\((?<name>\\w+)\\)"; $variables[.name])),
    mounts: .volumeMounts | map({source: ($volumes[.name] // error("The pod has no volume \(.name).")), target: .mountPath}),
    startup: .startupProbe | url,
    liveness: .livenessProbe | url,
    readiness: .readinessProbe | url
  }
