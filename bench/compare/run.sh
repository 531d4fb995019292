#!/usr/bin/env bash
# Measures AkkaKv, Redis, Garnet, memcached and etcd side by side on this machine and writes a page. About seven minutes.
# Everything listens on 127.0.0.1, on free ports, with its data in a temporary directory, and is stopped at the end.
# Every combination of the lists is measured; --help shows their defaults.
#   bench/compare/run.sh --connections 1,16,50,256 --value-bytes 100,1024,16384 --distributions uniform,zipf
# That takes hours and much memory. With --one-at-a-time, each list is varied while the others keep their first values.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../.." && pwd)
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1

for project in AkkaKv.Server AkkaKv.Cli; do
  dotnet build "$root/src/$project" -c Release -v q >&2
done
exec python3 "$here/compare.py" --root "$root" "$@"
