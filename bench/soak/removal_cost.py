#!/usr/bin/env python3
"""Compares the processor time of removing dead keys with that of writing them, on three real nodes.

    python3 bench/soak/removal_cost.py --load expire delete

A round writes the load of dead_keys.py and then waits until the nodes hold none of its keys. All that they do after the last write counts
as removal: they free the expired values, move the keys to the disk, agree on them and remove them. What an idle cluster uses is subtracted
from both parts. The first round only warms the nodes up. It needs a Release build of the server.
"""

import argparse
import asyncio
import statistics
import tempfile
import time

import dead_keys
import nodes

# Longer than the minute after which a dead key moves to the disk.
GRACE_SECONDS = 70
IDLE_SECONDS = 30
POLL_SECONDS = 5
WAIT_SECONDS = 600


class Meter:
    def __init__(self, cluster: list[nodes.Node]) -> None:
        self.cluster = cluster
        self.last = (time.monotonic(), 0.0)

    def lap(self) -> tuple[float, float]:
        """Returns the seconds and the processor seconds since the last call."""
        before, self.last = self.last, (time.monotonic(), sum(map(dead_keys.processor_seconds, self.cluster)))
        return self.last[0] - before[0], self.last[1] - before[1]


def stored_keys(cluster: list[nodes.Node]) -> int:
    return max(int(node.store_facts()["keys"]) for node in cluster)


def write(cluster: list[nodes.Node], load: str, keys: int, rate: float) -> None:
    clients, began = [dead_keys.Redis(node, 16 if load == "strong" else 0) for node in cluster[:2]], time.monotonic()
    for step in range(keys // dead_keys.PIPELINE):
        if failures := dead_keys.write_dying_keys(clients[step % 2], load):
            raise SystemExit(f"A write has failed: {failures}")
        time.sleep(max(0, began + (step + 1) * dead_keys.PIPELINE / rate - time.monotonic()))


def measure(cluster: list[nodes.Node], load: str, keys: int, rate: float) -> float:
    meter, own_keys = Meter(cluster), stored_keys(cluster)
    meter.lap()
    write(cluster, load, keys, rate)
    writing = meter.lap()
    end = time.monotonic() + WAIT_SECONDS
    # The nodes add records of their own when they first serve a partition.
    while stored_keys(cluster) > own_keys + keys // 100:
        if time.monotonic() > end:
            raise SystemExit("The dead keys are still there.")
        time.sleep(POLL_SECONDS)
    removing = meter.lap()
    for _ in range(IDLE_SECONDS // POLL_SECONDS):
        stored_keys(cluster)
        time.sleep(POLL_SECONDS)
    idle_seconds, idle_used = meter.lap()
    written, removed = (1e6 * (used - seconds * idle_used / idle_seconds) / keys for seconds, used in (writing, removing))
    print(f"{load}: {written:.0f} us to write a key, {removed:.0f} us to remove it; idle: {idle_used / idle_seconds:.0%}", flush=True)
    return removed / written


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--load", nargs="+", choices=["expire", "delete", "strong"], default=["expire"])
    parser.add_argument("--keys", type=int, default=80_000, help="in each round")
    parser.add_argument("--rate", type=float, default=2000, help="the most keys a second")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--port", type=int, default=17400, help="the first HTTP port")
    parser.add_argument("--server", default=dead_keys.SERVER)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="akkakv-removal-") as data:
        cluster = [nodes.Node(number, options.server, data, options.port) for number in range(3)]
        try:
            for node in cluster:
                node.command += [f"--Node:RedisListen={node.host}:{node.port + dead_keys.REDIS_OFFSET}"]
                node.command += [f"--Tombstones:GraceSeconds={GRACE_SECONDS}", "--Tombstones:AllowShortGrace=true"]
                node.start()
            for node in cluster:
                asyncio.run(node.wait_ready())
            measure(cluster, options.load[0], options.keys, options.rate)
            for load in options.load:
                ratios = [measure(cluster, load, options.keys, options.rate) for _ in range(options.rounds)]
                print(f"{load}: a removal costs {statistics.median(ratios):.2f} of a write", flush=True)
        finally:
            nodes.stop_all(cluster)


if __name__ == "__main__":
    main()
