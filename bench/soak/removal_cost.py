#!/usr/bin/env python3
"""Compares the processor time of removing dead keys with that of writing them, on three real nodes.

    python3 bench/soak/removal_cost.py

Clients write new keys at a constant rate, and another one reads a key. In the first part the keys live for a day, which gives the cost of a
write, without what an idle cluster uses. In the second part they live for two seconds. Once the nodes remove as many keys as they get, all
further time is the cost of the removals: the nodes free the values, move the keys to the disk, agree on them and remove them.
An expired key takes more steps than a deleted one. It needs a Release build of the server.
"""

import argparse
import asyncio
import statistics
import tempfile
import time
from typing import NamedTuple

import dead_keys
import nodes

DAY_SECONDS = 86_400
WARM_UP_SECONDS = 30
ROUND_SECONDS = 15
# Each partition is swept once in this time, so a round of removals must last as long.
SWEEP_SECONDS = 60
READ_SECONDS = 0.01


class Round(NamedTuple):
    """The first three figures are for one second. Stored keys are those of the fullest node."""

    used: float
    keys: float
    growth: float
    p99: float


def stored_keys(run: dead_keys.Run) -> int:
    return max(int(node.store_facts()["keys"]) for node in run.cluster)


def measure(run: dead_keys.Run, seconds: float) -> Round:
    stored = stored_keys(run)
    used, keys, run.latencies = sum(map(dead_keys.processor_seconds, run.cluster)), run.keys, []
    time.sleep(seconds)
    used, keys, waits = sum(map(dead_keys.processor_seconds, run.cluster)) - used, run.keys - keys, sorted(run.latencies)
    found = Round(used / seconds, keys / seconds, (stored_keys(run) - stored) / seconds, waits[len(waits) * 99 // 100])
    print(f"{found.used:4.0%} of a core, {found.keys:5.0f} keys/s, {found.growth:+6.0f} stored keys/s, p99 {found.p99:.1f} ms", flush=True)
    if run.failures:
        raise SystemExit(run.failures[0])
    return found


def median_of(run: dead_keys.Run, rounds: int, seconds: float) -> Round:
    return Round(*map(statistics.median, zip(*(measure(run, seconds) for _ in range(rounds)), strict=True)))


def compare(options: argparse.Namespace, run: dead_keys.Run) -> None:
    reader, run.lifetime = dead_keys.Redis(run.cluster[0]), DAY_SECONDS
    run.repeat(READ_SECONDS, lambda: run.latencies.append(reader.millis_of("GET other")))
    for node in run.cluster[:2]:
        run.start_load("expire", node, options.rate / 2)
    time.sleep(WARM_UP_SECONDS)
    writing = median_of(run, options.rounds, ROUND_SECONDS)
    run.is_paused = True
    idle = median_of(run, 1, ROUND_SECONDS)
    run.is_paused, run.lifetime = False, 2
    time.sleep(dead_keys.GRACE_SECONDS + SWEEP_SECONDS + WARM_UP_SECONDS)
    both = median_of(run, options.rounds, SWEEP_SECONDS)
    if abs(both.growth) > both.keys / 10:
        raise SystemExit("The nodes do not remove as many keys as they get.")
    written = 1e6 * (writing.used - idle.used) / writing.keys
    removed = 1e6 * (both.used - idle.used) / both.keys - written
    print(f"A key takes {written:.0f} us to write and {removed:.0f} us to remove, which is {removed / written:.2f} of that.")
    print(f"The removals make the p99 of the reads {both.p99 / writing.p99:.2f} times as long.")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rate", type=float, default=2000, help="the most keys a second")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--port", type=int, default=17400, help="the first HTTP port")
    parser.add_argument("--server", default=dead_keys.SERVER)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="akkakv-removal-") as data:
        cluster = [nodes.Node(number, options.server, data, options.port) for number in range(3)]
        try:
            for node in cluster:
                node.command.append(f"--Node:RedisListen={node.host}:{node.port + dead_keys.REDIS_OFFSET}")
                node.start()
            for node in cluster:
                asyncio.run(node.wait_ready())
            compare(options, dead_keys.Run(cluster))
        finally:
            nodes.stop_all(cluster)


if __name__ == "__main__":
    main()
