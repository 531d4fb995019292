# Shared by the scripts that print "PASSED" or "FAILED" for each check. They run in the temporary directory $work.
set -u -o pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
work=$(mktemp -d)
# A job may have ended already.
stop_jobs() { jobs -p | xargs -r kill 2>/dev/null || true; wait; }
trap 'stop_jobs; rm -rf "$work"' EXIT
cd "$work" || exit 1
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_CLI_UI_LANGUAGE=en
export AKKAKV_CONFIG_DIR=$work/user
status=0

# Runs a function, which ends at its first failing command. Bash ignores "set -e" in a condition, so never call this in one.
check() {
  local began=$SECONDS
  (set -e; false; true)
  [ $? -ne 0 ] || { echo "FAILED $1 is called in a condition"; exit 1; }
  (set -ex; trap stop_jobs EXIT; "$1") >check.log 2>&1
  if [ $? -eq 0 ]; then
    echo "PASSED ${1//_/ } ($((SECONDS - began)) s)"
  else
    echo "FAILED ${1//_/ }"
    tail -n 40 check.log | sed 's/^/    /'
    status=1
  fi
}
require() { check "$1"; [ "$status" -eq 0 ] || exit 1; }

wait_for_line() {
  local - text=$1 log=$2 process=$3 deadline=$((SECONDS + 180))
  set +x
  until grep -qs "$text" "$log"; do
    kill -0 "$process" && [ "$SECONDS" -lt "$deadline" ] || { cat "$log"; return 1; }
    sleep 0.2
  done
}
