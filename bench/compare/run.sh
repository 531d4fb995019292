#!/usr/bin/env bash
# Builds AkkaKv, and measures it beside other systems on this machine. --help shows the options of each form.
# Everything listens on 127.0.0.1, on free ports, with its data in a temporary directory, and is stopped at the end.
#   bench/compare/run.sh [--parts set get] [--base OTHER/AkkaKv.Server.dll]     the ratios of docs/reference/performance.md
#   bench/compare/run.sh all [SEED]                                             each command and operation, the worst of each table first
#   bench/compare/run.sh sweep --connections 1,50,256 --value-bytes 100,16384   every combination, also on Garnet and memcached
#   bench/compare/run.sh commands GET HSET                                      any script of this folder by its name, with its options
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../.." && pwd)
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1

for project in src/AkkaKv.{Server,Cli} bench/AkkaKv.{Extensions,AkkaNet,Client}.Benchmarks; do
  dotnet build "$root/$project" -c Release -v q >&2
done
if [ "${1:-}" = sweep ]; then
  exec python3 "$here/compare.py" --root "$root" "${@:2}"
fi
if [ "${1:-}" = all ]; then
  # interfaces.py exits with 1 at a low ratio, which must not hide the later tables.
  status=0 seed=${2:-$RANDOM}
  for script in commands memcached interfaces whole_store; do
    python3 "$here/$script.py" --seed "$seed" || status=1
  done
  dotnet run -c Release --project "$root/bench/AkkaKv.Persistence.Benchmarks" -- 3 1.5 "$seed" || status=1
  exit "$status"
fi
if [ -f "$here/${1:-}.py" ]; then
  exec python3 "$here/$1.py" "${@:2}"
fi
exec python3 "$here/ratios.py" "$@"
