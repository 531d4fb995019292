#!/usr/bin/env python3
"""Measures memcached's get and set on three nodes, beside one memcached that keeps its items only in memory. Build the solution first.

The load is that of `akkakv bench`. The worst ratio comes first.
"""

import argparse
import statistics

import compare
from servers import BUILT_SERVER, ROOT, Cluster, print_head, print_row, scratch_directory
from transactions import CONNECTIONS

INPUTS = {"100 bytes": compare.SMALL, "64 KiB": compare.Data(keys=200, value_bytes=64 << 10)}
READ_SHARES = {"get": 1, "set": 0}


def rate_of(options: argparse.Namespace, system: compare.System, reads: int, data: compare.Data) -> float:
    report = compare.run_load(options, system, reads, CONNECTIONS, options.seconds, 0.5, False, data)
    if report is None or report["isVoid"]:
        raise SystemExit(f"The measurement of {system.name} is void.")
    return float(report["operationsPerSecond"])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", default=BUILT_SERVER)
    parser.add_argument("--root", default=ROOT, help="the checkout whose load generator runs")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=1, help="of a round")
    options = parser.parse_args()
    port, rows = compare.free_ports(3), []
    ours = compare.System("memcached", [f"127.0.0.1:{port + node}" for node in range(3)], name="akkakv-memcached")
    with scratch_directory() as data, Cluster(options.server, f"{data}/akkakv", settings=[f"--memcached-port={port}", "--Node:Loops=1"]):
        theirs = compare.start_memcached(options, "memcached", f"{data}/memcached")[0]
        try:
            for size, items in INPUTS.items():
                for system in (ours, theirs):
                    compare.make_ready(options, system, items)
                for name, reads in READ_SHARES.items():
                    rounds = [[rate_of(options, system, reads, items) for system in (ours, theirs)] for _ in range(options.rounds)]
                    columns = zip(*((own / other, own, other) for own, other in rounds), strict=True)
                    rows.append(([statistics.median(column) for column in columns], f"{name}, {size}"))
        finally:
            theirs.stop()
    print_head("Command, and the size of its value", "AkkaKv ÷ memcached", "AkkaKv requests/s", "memcached requests/s")
    for figures, name in sorted(rows):
        print_row(name, *figures)


if __name__ == "__main__":
    main()
