"""Measures RENAME of large sorted sets on three nodes with a heap of 256 MiB, and prints Markdown.

    dotnet build src/AkkaKv.Server -c Release && python3 bench/compare/renames.py

The members are written by ZADD, 1,000 at a time. One more connection sets other keys, before and during each RENAME.
"""

import argparse
import concurrent.futures
import random
import statistics
import time
from collections.abc import Callable

from servers import BUILT_SERVER, Cluster, Redis, print_head, print_row, scratch_directory

CHUNK = 1000
IDLE_SECONDS = 3
PAUSE_SECONDS = 0.002


def fill(redis: Redis, members: int, is_shuffled: bool) -> float:
    """Returns the seconds of the writes."""
    began = time.monotonic()
    for first in range(0, members, CHUNK):
        numbers = range(first, first + CHUNK)
        redis("ZADD", "old", *(part for at in numbers for part in (random.randrange(members) if is_shuffled else at, f"m{at}")))
    return time.monotonic() - began


def beside_other_keys(port: int, work: Callable[[], object]) -> tuple[float, float]:
    """Returns the seconds of the work, and the p99 of SET meanwhile in milliseconds."""
    times: list[float] = []
    with Redis(port) as redis, concurrent.futures.ThreadPoolExecutor() as pool:
        began, running = time.monotonic(), pool.submit(work)
        while not running.done():
            sent = time.monotonic()
            redis("SET", f"other{len(times) % CHUNK}", "value")
            times.append(time.monotonic() - sent)
            time.sleep(PAUSE_SECONDS)
        running.result()
        return time.monotonic() - began, 1000 * statistics.quantiles(times, n=100, method="inclusive")[-1]


def measure(ports: list[int], members: int, is_shuffled: bool) -> list[float]:
    with Redis(ports[0]) as redis:
        written = fill(redis, members, is_shuffled)
        _, idle = beside_other_keys(ports[1], lambda: time.sleep(IDLE_SECONDS))
        renamed, busy = beside_other_keys(ports[1], lambda: redis("RENAME", "old", "new"))
        if (redis("ZCARD", "new"), redis("DEL", "old", "new")) != (members, 1):
            raise SystemExit("RENAME has left a wrong value")
        return [written, renamed, idle, busy]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", default=BUILT_SERVER)
    parser.add_argument("--members", type=int, nargs="+", default=[100_000, 1_000_000, 100_000], help="the first size warms the nodes")
    parser.add_argument("--shuffled", action="store_true", help="draws the scores, instead of letting them rise with the names")
    options = parser.parse_args()
    heap = ["DOTNET_GCHeapHardLimit=0x10000000"]
    with scratch_directory() as data, Cluster(options.server, f"{data}/nodes", variables=heap) as cluster:
        print_head("Members", "ZADD, s", "RENAME, s", "p99 of SET before, ms", "p99 meanwhile, ms")
        for members in options.members:
            print_row(members, *measure(cluster.resp.ports, members, options.shuffled))


if __name__ == "__main__":
    main()
