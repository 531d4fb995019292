#!/bin/bash
# Processor time of a pipelined Redis GET on two nodes. Only one of them was scraped, so only that one records its histogram.
# Usage: bench/histogram-cost.sh [AkkaKv.Server.dll]. Needs Linux, redis-benchmark and curl. The first rounds are the warm-up.
set -eu
server=${1:-src/AkkaKv.Server/bin/Release/net10.0/AkkaKv.Server.dll}
requests=500000
data=$(mktemp -d)
trap 'kill $(jobs -p); wait; rm -r "$data"' EXIT

for n in 1 2; do
    dotnet "$server" --nodes 1 --http-port 2770$n --peer-port $((27800 + 10 * n)) --redis-port 2790$n --data "$data/$n" >/dev/null &
    curl -sf --retry 60 --retry-delay 1 --retry-all-errors -o /dev/null http://127.0.0.1:2770$n/ready
    node[n]=$(pgrep -P $! || echo $!)
    redis-benchmark -p 2790$n -t set -n 5000 -r 1000 -P 16 -q >/dev/null
done
curl -sf -o /dev/null http://127.0.0.1:27702/metrics

ticks() { awk '{ print $14 + $15 }' "/proc/${node[$1]}/stat"; }
nanos() {
    before=$(ticks "$1")
    redis-benchmark -p "2790$1" -t get -n $requests -r 1000 -P 16 -c 16 -q >/dev/null
    echo $((($(ticks "$1") - before) * 1000000000 / $(getconf CLK_TCK) / requests))
}
for round in 1 2 3 4 5 6 7; do
    echo "round $round: $(nanos 1) ns without the histogram, $(nanos 2) ns with it"
done
