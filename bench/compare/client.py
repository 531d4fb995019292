#!/usr/bin/env python3
"""Measures the .NET client beside the raw HTTP of `akkakv bench`, in turns. Each has one core, and three nodes have the others. Linux only.

    dotnet build AkkaKv.sln -c Release && python3 bench/compare/client.py

A ratio is the median of the rounds' ratios. The exit code is 1 if a ratio of the default client, HTTP/1.1, is below 0.8.
"""

import argparse
import asyncio
import json
import os
import statistics
import subprocess
import sys

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "soak"))
from client_process import VERSIONS, ClientProcess, add_arguments, three_nodes, url_of

RATIO_MIN = 0.8
READ_SHARES = {"get": 1, "put": 0}


class LoadGenerator:
    name = "akkakv bench"

    def __init__(self, options, cluster, prefix):
        self.command = [*prefix, "dotnet", f"{options.root}/src/AkkaKv.Cli/bin/Release/net10.0/akkakv.dll", "bench", "--output=json",
                        "--bucket=bench", "--connections=48", "--threads=1", "--keys=1000", "--value-size=100", "--distribution=uniform",
                        "--warmup=1s", *(f"--endpoint={url_of(node)}" for node in cluster)]

    async def run(self, operation, millis):
        report = subprocess.check_output([*self.command, f"--read-share={READ_SHARES[operation]}", f"--duration={millis}ms"])
        return {"rate": json.loads(report)["operationsPerSecond"]}


def pinned(cores):
    # With one core the runtime waits ten times as long before it optimizes hot code. This is its delay on larger machines.
    return ["taskset", "-c", ",".join(map(str, cores)), "env", "DOTNET_TC_DelaySingleProcMultiplier=1"]


async def measure(options, operation, contenders):
    """Prints the rows of one operation, and returns the ratio of the default client."""
    rows = {each: [] for each in contenders}
    for number in range(options.rounds):
        first = number % len(contenders)
        for each in contenders[first:] + contenders[:first]:
            rows[each].append(await each.run(operation, options.millis))
    ratios = {each: [row["rate"] / raw["rate"] for row, raw in zip(rows[each], rows[contenders[0]])] for each in contenders}
    for each, own in rows.items():
        cells = [f"{statistics.median(row[name] for row in own):,.0f}" if name in own[0] else "" for name in ("rate", "micros", "bytes")]
        ratio = f"{statistics.median(ratios[each]):.2f} ({min(ratios[each]):.2f} to {max(ratios[each]):.2f})"
        print("|", " | ".join([operation, each.name, *cells, ratio]), "|", flush=True)
    return statistics.median(ratios[contenders[1]])


async def compare(options):
    *others, own = sorted(os.sched_getaffinity(0))
    print(f"Load before the run: {os.getloadavg()[0]:.1f}")
    async with three_nodes(options, pinned([own] if options.shared_core or not others else others)) as cluster:
        contenders = [LoadGenerator(options, cluster, pinned([own]))]
        contenders += [ClientProcess(options, "rate", version, cluster, pinned([own])) for version in (*VERSIONS, "1.1, not combined")]
        for each in contenders:
            for operation in READ_SHARES:
                await each.run(operation, options.warmup_millis)
        print("| operation | sender | calls/s | client CPU µs/call | bytes/call | ratio |\n|---|---|---|---|---|---|")
        ratios = [await measure(options, operation, contenders) for operation in READ_SHARES]
    return int(min(ratios) < RATIO_MIN)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add_arguments(parser, port=18411)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--millis", type=int, default=1500, help="the duration of one measurement")
    parser.add_argument("--warmup-millis", type=int, default=6000, help="for each sender and operation")
    parser.add_argument("--shared-core", action="store_true", help="the nodes run on the sender's core too")
    sys.exit(asyncio.run(compare(parser.parse_args())))
