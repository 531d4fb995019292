# A real API server validates the manifests. No kubelet runs: start_pod makes containers from the accepted StatefulSet.

kube() { kubectl --server https://127.0.0.1:6443 --insecure-skip-tls-verify --token check --cache-dir kube/cache "$@"; }
export KUBECONFIG=/dev/null

start_api_server() {
  rm -rf kube
  mkdir kube
  echo 'check,check,1,system:masters' >kube/tokens
  openssl ecparam -genkey -name prime256v1 -noout -out kube/key
  etcd --data-dir kube/etcd --unsafe-no-fsync >etcd.out 2>&1 &
  kube-apiserver --etcd-servers http://127.0.0.1:2379 --service-cluster-ip-range 10.2.0.0/24 \
    --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --endpoint-reconciler-type none \
    --cert-dir kube --token-auth-file kube/tokens --authorization-mode RBAC --service-account-issuer https://check \
    --service-account-key-file kube/key --service-account-signing-key-file kube/key >api.out 2>&1 &
  trap 'kill -KILL $(jobs -p)' EXIT
  eventually request --insecure https://127.0.0.1:6443/readyz
}

the_kubernetes_api_accepts_the_manifests_as_restricted() {
  start_api_server
  kube create namespace akkakv
  kube label namespace akkakv pod-security.kubernetes.io/warn=restricted
  cp -r "$root/deploy/kubernetes" .
  for variant in base overlays/dev overlays/production; do
    kube create -k "kubernetes/$variant" --dry-run=server --validate=strict --warnings-as-errors -o json | jq -s . >"${variant#*/}.json"
    jq -e '(.[] | select(.kind == "StatefulSet").spec) as $set
      | all(.[].spec | .selector // .podSelector | .matchLabels // .; . == $set.template.metadata.labels)
      and any(.[]; .metadata.name == $set.serviceName and .spec.clusterIP == "None" and .spec.publishNotReadyAddresses)' "${variant#*/}.json"
  done
  echo '{namespace: akkakv, resources: [base], components: [components/discovery, components/backup, components/follow]}' \
    >kubernetes/kustomization.yaml
  kube create -k kubernetes --validate=strict --warnings-as-errors
  kube -n akkakv create -f kubernetes/restore.yaml --validate=strict --warnings-as-errors
  account=system:serviceaccount:akkakv:$(kube -n akkakv get statefulset akkakv -o 'jsonpath={..serviceAccountName}')
  eventually kube -n akkakv auth can-i list pods --as "$account"
  [[ $(kube -n akkakv auth can-i get secrets --as "$account") == no ]]
  rm etcd.out api.out
}

# Arguments: the overlay, the pod's number.
start_pod() {
  jq --arg number "$2" -f "$root/.ci/deployment/pod.jq" "$1.json" >"akkakv-$2.json"
  start_container "akkakv-$2" "$(jq -r .host "akkakv-$2.json")"
}

# As the kubelet does it: by address, without credentials, and without verifying the certificate.
probe() { request --insecure "$(jq -r ".$2" "akkakv-$1.json" | sed "s/ADDRESS/$(grep " akkakv-$1$" hosts | cut -d' ' -f1)/")"; }
pod_url() { echo "https://akkakv-$1.akkakv-nodes.akkakv.svc:7001"; }
pod_reports() { as_admin "$(pod_url "$1")$2" | jq -en "input | $3"; }
pod_reaches() { eventually pod_reports "$1" /cluster/members "[.members[].reachable] | length == $2 and all"; }
pod_has_the_key() { [[ $(eventually as_admin "$(pod_url "$1")/kv/b/colour?r=3") == *red* ]]; }

# A commit that timed out may have succeeded.
commit() {
  akkakv cluster commit --endpoint "$(pod_url 0)" --ca certs/ca.crt --cert certs/client.admin.pem ||
    pod_reports 0 /cluster/changes '.staged == []'
}

three_pods_found_a_cluster_with_tls() {
  for n in 0 1 2 3; do akkakv cert issue --node "akkakv-$n" --host "akkakv-$n.akkakv-nodes.akkakv.svc"; done
  openssl rand -hex 32 >secret
  install -D -m 440 -g 1654 -t volumes/akkakv-certs certs/ca.crt certs/node.akkakv-*.pem
  install -D -m 440 -g 1654 -t volumes/akkakv-context secret
  for n in 0 1 2; do start_pod production $n; done
  for kind in startup liveness readiness; do for n in 0 1 2; do eventually probe $n $kind; done; done
  eventually as_admin -X PUT --data red "$(pod_url 0)/kv/b/colour?w=3&lww=true"
  pod_has_the_key 2
}

a_fourth_pod_joins_with_the_same_manifest() {
  start_pod production 3
  eventually pod_reports 0 /cluster/changes '[.staged[].node] | sort == ["akkakv-0", "akkakv-1", "akkakv-2", "akkakv-3"]'
  eventually probe 3 liveness
  [[ $(probe 3 readiness 2>&1) == *'error: 503'* ]]
  eventually commit
  eventually pod_reports 3 /cluster/changes '.phase == "settled" and [.members[].zone] == ["zone-0", "zone-1", "zone-2", "zone-0"]'
  eventually probe 3 readiness
  pod_has_the_key 3
}

# Pods 1 and 2 are alone in their zones and own every key, so only pod 3 can keep hints for pod 0.
leave_hints() {
  as_admin -X PUT --data 1 "$(pod_url 1)/kv/hinted/[1-20]?lww=true"
  scrape_has akkakv_request_duration_seconds_bucket "$(pod_url 1)" && scrape_has akkakv_hint_oldest_age_seconds "$(pod_url 3)"
}

a_founder_returns_at_a_new_address_without_its_volume() {
  eventually scrape_has 'akkakv_report_complete{} 1' "$(pod_url 1)"
  [[ $(stop_container akkakv-0 TERM) == 0 ]]
  eventually leave_hints
  rm -r volumes/data-akkakv-0
  start_pod production 0
  eventually grep 'Received the configuration' akkakv-0.out
  eventually probe 0 readiness
  for n in 0 3; do pod_reaches $n 4; done
  pod_has_the_key 0
  kill_containers
}

pods_of_the_dev_overlay_need_no_secrets() {
  rm -r volumes/*
  for n in 0 1 2; do start_pod dev $n; done
  for kind in startup liveness readiness; do eventually probe 0 $kind; done
  eventually request -X PUT --data red --connect-to ::akkakv-0: http://akkakv.akkakv.svc:7001/kv/b/colour
  for name in akkakv.akkakv akkakv.akkakv.svc.cluster.local akkakv-0.akkakv-nodes.akkakv.svc.cluster.local; do
    eventually request --connect-to ::akkakv-0: "http://$name:7001/kv/b/colour"
  done
  kill_containers
}

try_kubernetes() {
  require the_kubernetes_api_accepts_the_manifests_as_restricted
  require three_pods_found_a_cluster_with_tls
  require a_fourth_pod_joins_with_the_same_manifest
  require a_founder_returns_at_a_new_address_without_its_volume
  require pods_of_the_dev_overlay_need_no_secrets
}
