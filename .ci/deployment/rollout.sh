# shellcheck shell=bash
# The real controllers of StatefulSets and disruption budgets. No kubelet runs: set_ready reports the state of a pod.

start_controllers() {
  cat >kube/config <<'YAML'
{apiVersion: v1, kind: Config, current-context: check, users: [{name: check, user: {token: check}}],
 clusters: [{name: check, cluster: {server: "https://127.0.0.1:6443", insecure-skip-tls-verify: true}}],
 contexts: [{name: check, context: {cluster: check, user: check}}]}
YAML
  kube-controller-manager --kubeconfig kube/config --secure-port 0 --leader-elect=false \
    --controllers statefulset,disruption,serviceaccount >controllers.out 2>&1 &
}

# Arguments: the pod's number, True or False, and since when.
set_ready() {
  eventually kube -n akkakv patch pod "akkakv-$1" --subresource status --patch \
    "status: {phase: Running, conditions: [{type: Ready, status: '$2', lastTransitionTime: '$(date -u -d "${3:-1 hour ago}" +%FT%TZ)'}]}"
}

set_image() {
  kube -n akkakv set image statefulset/akkakv "akkakv=$1"
  kube -n akkakv wait statefulset/akkakv \
    --for "jsonpath={.status.observedGeneration}=$(kube -n akkakv get statefulset akkakv -o 'jsonpath={.metadata.generation}')"
}

images_are() { [ "$(kube -n akkakv get pods -o 'jsonpath={.items[*].spec.containers[0].image}')" = "$*" ]; }
rollout_says() { tail -n 1 rollout.out | grep -- "$1"; }

a_rollout_never_takes_the_quorum() {
  local manifests=${root:?}/deploy/kubernetes variant n
  start_api_server
  start_controllers
  kube create namespace akkakv

  # An installation with the default strategy starts all pods at once, but replaces a second pod while one is unready.
  kube create -k "$manifests/base" --dry-run=client -o json | jq 'del(.spec.updateStrategy)' >earlier.json
  kube apply -f earlier.json
  eventually images_are akkakv akkakv akkakv
  set_ready 0 False
  for n in 1 2; do set_ready "$n" True; done
  set_image unsafe
  eventually images_are akkakv akkakv unsafe

  # It takes the present manifests. The size of its volumes cannot change.
  for variant in overlays/dev overlays/production; do
    kubectl kustomize "$manifests/$variant" | sed 's/100Gi/10Gi/' | kube apply --dry-run=server -f -
  done
  kube apply -k "$manifests/base"

  # A cold start does not wait for a ready pod.
  kube -n akkakv delete pods --all --wait=false
  eventually images_are akkakv akkakv akkakv
  for n in 0 1; do set_ready "$n" False; done
  set_ready 2 True
  set_image new
  "$manifests/rollout" --kubeconfig kube/config --cache-dir kube/cache >rollout.out 2>&1 &
  eventually rollout_says '1 of 3 pods'
  images_are akkakv akkakv akkakv

  set_ready 1 True
  eventually rollout_says 'Not ready: akkakv-0$'
  images_are new akkakv akkakv
  set_ready 0 True '1 hour'
  eventually rollout_says minReadySeconds
  images_are new akkakv akkakv

  # The budget has the last word, as when a machine is drained at the same time.
  kube -n akkakv patch pdb akkakv --patch 'spec: {maxUnavailable: 0}'
  kube -n akkakv wait pdb/akkakv --for 'jsonpath={.status.desiredHealthy}=3'
  set_ready 0 True
  eventually rollout_says 'disruption budget'
  kube -n akkakv patch pdb akkakv --patch 'spec: {maxUnavailable: 1}'
  eventually rollout_says 'Not ready: akkakv-2$'
  images_are new akkakv new

  set_ready 2 True
  eventually images_are new new new
  set_ready 1 True
  eventually rollout_says 'up to date'
  wait $!
  rm etcd.out api.out controllers.out rollout.out
}

try_rollout() { check a_rollout_never_takes_the_quorum; }
