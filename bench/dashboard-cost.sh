#!/bin/bash
# Processor time of three nodes without clients, before and while node-1 streams its overview. It takes about a minute.
# Usage: bench/dashboard-cost.sh [AkkaKv.Server.dll] [seconds of each half]. Needs Linux and curl.
set -eu
server=${1:-src/AkkaKv.Server/bin/Release/net11.0/AkkaKv.Server.dll}
seconds=${2:-16}
data=$(mktemp -d)
trap 'kill $(jobs -p); wait; rm -r "$data"' EXIT

dotnet "$server" --nodes 3 --http-port 27711 --peer-port 27841 --redis-port 27911 --data "$data/nodes" >"$data/log" 2>&1 &
for n in 1 2 3; do
    curl -sf --retry 60 --retry-delay 1 --retry-all-errors -o /dev/null http://127.0.0.1:2771$n/ready
done
# The Akka cluster forms and starts its shards.
sleep 15

ticks() { for pid in $(awk '$3 == "pid" { print $4 }' "$data/log"); do awk '{ print $14 + $15 }' "/proc/$pid/stat"; done; }
percents() {
    before=$(ticks)
    sleep "$seconds"
    paste <(echo "$before") <(ticks) | awk -v all=$((seconds * $(getconf CLK_TCK))) '{ print ($2 - $1) * 100 / all }'
}
without=$(percents)
curl -sfN -H 'Accept: text/event-stream' -o "$data/stream" http://127.0.0.1:27711/cluster/overview &
# The first overviews compile their code.
sleep 6
with=$(percents)
paste <(echo "$without") <(echo "$with") |
    awk '{ printf "node-%d: %.2f %% of a core without the stream, %.2f %% with it (%+.2f)\n", NR, $1, $2, $2 - $1 }'
echo "$(grep -c '^data' "$data/stream") overviews of up to $(wc -L <"$data/stream") bytes"
