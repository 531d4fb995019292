# What each stage of .ci/run and .ci/full does.
source .ci/runner.sh
source .ci/tools.sh
source .ci/rotation.sh

# With CI=true the analyzers run too, and their warnings are errors.
export CI=true DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1

common_stages=(lint build dependencies quick-tests packages compat ci-tests)
ci_stages=("${common_stages[@]}" rotation fresh-seeds)
extra_stages=(full-compat site introductions deploy full-tests fixed-seeds wine-tests release archives)
declare -A simulators=()

run_stage() {
  case $1 in
    lint) install_from_debian npm && run_checks .ci/lint ;;
    build) build_beside_downloads ;;
    dependencies) .ci/dependencies ;;
    quick-tests) run_tests Quick AkkaKv.sln ;;
    packages) install_from_debian unzip && run_checks .ci/packages --no-build ;;
    compat) install_from_debian curl && run_checks .ci/compat api full-stop ;;
    full-compat) install_from_debian curl ip:iproute2 && run_checks .ci/compat samples journal ;;
    ci-tests) run_tier Ci ;;
    rotation) install_test_tools && install_redis_programs && rotate_through_full_tier ;;
    site) run_checks check_site ;;
    introductions) install_from_debian curl redis-cli:redis-tools && run_checks .ci/introductions ;;
    deploy) install_from_debian jq socat openssl ip:iproute2 systemd-analyze:systemd && run_checks .ci/deploy ;;
    # The cuts between datacenters then outlast every timeout of Akka.Remote.
    full-tests) install_redis_programs && AKKAKV_CUT_SECONDS=${AKKAKV_CUT_SECONDS:-300} run_tier Full ;;
    wine-tests) install_wine && run_checks .ci/wine-tests ;;
    release) install_from_debian zip python3 && eng/release && run_checks echo "PASSED the files of a release are made" ;;
    archives)
      install_from_debian curl unzip redis-cli:redis-tools && install_wine && install_qemu && install_powershell && run_checks .ci/archives
      ;;
    *-seeds) finish_simulator "$1" ;;
  esac
}

number_of_commit() { echo $((16#$(git rev-parse HEAD | cut -c 1-8))); }

# The stages that need the programs install them again, which is quick then, and report a failure.
build_beside_downloads() {
  local downloads status
  if [[ " ${selected[*]} " == *" rotation "* ]]; then
    install_test_tools && install_redis_programs
  fi >"$results/build/downloads.log" 2>&1 &
  downloads=$!
  # The compiler and the analyzers end before profile-guided compilation has paid for its profiles.
  DOTNET_TieredPGO=0 dotnet build AkkaKv.sln -c Release
  status=$?
  wait "$downloads"
  return "$status"
}

check_site() {
  eng/site >&2 && grep -q 'docs/operating/runbook.html' artifacts/site/index.json &&
    echo "PASSED the site of the documentation has a search index and no broken link"
}

# The tests with clusters of processes need the machine, so they come last, beside those of the databases, which mostly wait for timeouts.
run_tier() {
  local others last=(tests/AkkaKv.{Cluster,Persistence.Sql,MultiNode}.Tests) status=0
  install_test_tools || return
  start_idle_simulators
  mapfile -t others < <(dotnet sln AkkaKv.sln list | grep -o '^tests/.*\.Tests/' | grep -vFf <(printf '%s\n' "${last[@]}"))
  run_tests "$1" "${others[@]}" || status=1
  run_tests "$1" "${last[0]} -p:TestHalf=First" "${last[@]:1}" "${last[0]} -p:TestHalf=Second" && return "$status"
}

# Arguments: the stage, and a prefix for the command. Fresh seeds follow from the commit, so a repeated run begins with the same ones.
start_simulator() {
  local first=1 minutes=10
  [ -z "${simulators[$1]:-}" ] || return 0
  if [ "$1" = fresh-seeds ]; then first=$(number_of_commit) minutes=1; fi
  echo "The simulator begins with seed $first; its progress is in $results/$1.log."
  timeout 65m "${@:2}" dotnet run -c Release --no-build --project tests/AkkaKv.Simulation -- \
    --first "$first" --processor-minutes "${AKKAKV_SIMULATION_MINUTES:-$minutes}" --minutes 60 >"$results/$1.log" 2>&1 &
  simulators[$1]=$!
}

# With the lowest priority the simulator uses the time in which the tests wait for their processes. Under a processor quota it would use
# up that of the tests, so there it waits for its own stage.
start_idle_simulators() {
  local name
  if ! chrt --idle 0 true 2>/dev/null || grep -qs '^[0-9]' /sys/fs/cgroup/cpu.max; then return; fi
  for name in "${selected[@]}"; do
    if [[ $name == *-seeds ]]; then start_simulator "$name" chrt --idle 0; fi
  done
}

finish_simulator() {
  start_simulator "$1"
  wait "${simulators[$1]}"
  local status=$?
  # Of the lines of progress, only the last one is printed.
  awk '/ seeds\/s, / {progress = $0; next} progress {print progress; progress = ""} {print} END {if (progress) print progress}' \
    "$results/$1.log"
  [ "$status" -eq 0 ] && run_checks echo "PASSED the simulator with ${1/-/ }"
}

run_ci() {
  local name known=("${ci_stages[@]}" "${extra_stages[@]}")
  [ $# -gt 0 ] || set -- "${ci_stages[@]}"
  for name; do
    grep -qxFe "$name" < <(printf '%s\n' "${known[@]}") || { echo "There is no stage '$name'. Choose among: ${known[*]}." >&2; return 2; }
  done
  selected=("$@")
  run_stages "$@"
}
