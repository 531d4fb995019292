#!/usr/bin/env python3
"""Measures each operation of the .NET API through Akka's cluster client and through HTTP, in turns, on three nodes.

    dotnet build AkkaKv.sln -c Release && python3 bench/compare/interfaces.py

The worst ratio comes first; each is the median of the rounds' ratios. The exit code is 1 if one is below 0.5.
"""

import argparse
import asyncio
import os
import statistics
import sys

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "soak"))
from client_process import ClientProcess, add_arguments, three_nodes

RATIO_MIN = 0.5
AKKA_PORT_OFFSET = 200

# Each read follows the write that makes its keys.
OPERATIONS = ["put", "get", "put-100-keys", "get-100-keys", "put-1-MB", "get-1-MB", "increment", "strong-put", "strong-get",
              "list", "count", "ids"]


async def measure(options: argparse.Namespace, operation: str, clients: list[ClientProcess]) -> tuple[float, str]:
    """Returns the ratio of the second client to the first, and the row of the table."""
    for client in clients:
        await client.run(operation, options.warmup_millis)
    rounds = [[(await client.run(operation, options.millis))["rate"] for client in clients] for _ in range(options.rounds)]
    ratio = statistics.median(akka / http for http, akka in rounds)
    rates = [f"{statistics.median(own):,.0f}" for own in zip(*rounds, strict=True)]
    return ratio, f"| {operation} | {' | '.join(rates)} | {ratio:.2f} |"


async def compare(options: argparse.Namespace) -> int:
    async with three_nodes(options) as cluster:
        contact = f"akka.tcp://akkakv@{cluster[0].host}:{cluster[0].port + AKKA_PORT_OFFSET}"
        clients = [ClientProcess(options, "operations", way, cluster) for way in ("1.1", contact)]
        rows = sorted([await measure(options, operation, clients) for operation in options.operations])
    print("| operation | HTTP, calls/s | cluster client, calls/s | ratio |\n|---|---:|---:|---:|", *(row for _, row in rows), sep="\n")
    return int(rows[0][0] < RATIO_MIN)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add_arguments(parser, port=18431)
    parser.add_argument("operations", nargs="*", default=OPERATIONS)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--millis", type=int, default=1000, help="the duration of one measurement")
    parser.add_argument("--warmup-millis", type=int, default=2500, help="for each client and operation")
    sys.exit(asyncio.run(compare(parser.parse_args())))
