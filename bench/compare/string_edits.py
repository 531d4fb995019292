"""Measures edits of a long string on three nodes, one at a time, and prints Markdown.

    dotnet build src/AkkaKv.Server -c Release && python3 bench/compare/string_edits.py
"""

import argparse
import random
import time
from collections.abc import Callable

from servers import BUILT_SERVER, Cluster, Redis, print_head, print_row, scratch_directory

PART = "x" * 20


def mean_millis(work: Callable[[], object], seconds: float) -> float:
    began, count = time.monotonic(), 0
    while time.monotonic() - began < seconds:
        work()
        count += 1
    return 1000 * (time.monotonic() - began) / count


def measure(redis: Redis, size: int, seconds: float) -> list[float]:
    key = f"string{size}"
    redis("SETRANGE", key, size, PART)

    def set_bit() -> object:
        return redis("SETBIT", key, random.randrange(8 * size), 1)

    works: list[Callable[[], object]] = [
        set_bit,
        lambda: redis("SETRANGE", key, random.randrange(size), PART),
        lambda: (redis("MULTI"), set_bit(), redis("EXPIRE", key, 3600), redis("EXEC")),
        lambda: redis("GETBIT", key, random.randrange(8 * size)),
        lambda: redis("APPEND", key, PART),
    ]
    return [mean_millis(work, seconds) for work in works]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", default=BUILT_SERVER)
    parser.add_argument("--sizes", type=int, nargs="+", default=[50_000, 100_000, 12_000_000], help="the first size warms the nodes")
    parser.add_argument("--seconds", type=float, default=4)
    options = parser.parse_args()
    with scratch_directory() as data, Cluster(options.server, f"{data}/nodes") as cluster, Redis(cluster.resp.ports[0]) as redis:
        print_head("Bytes", "SETBIT, ms", "SETRANGE", "SETBIT and EXPIRE in MULTI", "GETBIT", "APPEND")
        for size in options.sizes:
            print_row(size, *measure(redis, size, options.seconds))


if __name__ == "__main__":
    main()
