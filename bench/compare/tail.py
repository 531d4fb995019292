#!/usr/bin/env python3
"""Measures the slowest reads or writes at 70 % of the highest load, beside what can cause them: garbage collections and pauses of the
machine. It repeats that with other sizes of the young generation. About six minutes.

    dotnet build AkkaKv.sln -c Release
    python3 bench/compare/tail.py

It needs redis-cli, and real-time priority for the pauses of the machine.
"""

import argparse
import collections
import os
import pathlib
import statistics
import sys
import tempfile

import compare
import costs

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "soak"))
from pauses import Pauses  # noqa: E402

SECONDS = 2
MIB = 1024 * 1024


def load(options, system, *flags):
    report = compare.run_load(options, system, int(options.kind == "reads"), 50, SECONDS, 0.5, False, flags=flags)
    if report is None or report["isVoid"]:
        raise SystemExit(f"the {options.kind} had errors or misses")
    return report


def measure(options, system, pauses):
    def totals():
        return [sum(costs.info(port, name) for port in system.ports) for name in ("akkakv_gc_collections", "akkakv_gc_pause_usec")]

    highest = load(options, system)["operationsPerSecond"]
    before = totals()
    pauses.take()
    latency = load(options, system, f"--rate={round(0.7 * highest)}")[options.kind]
    longest = max((span.seconds for span in pauses.take()), default=0)
    count, micros = (now - earlier for now, earlier in zip(totals(), before))
    return highest, latency["p50"] / 1000, latency["p999"] / 1000, latency["p999"] / latency["p50"], count, micros / 1000 / max(1, count), 1000 * longest


def rounds_with(options, young, pauses):
    os.environ.pop("DOTNET_GCgen0size", None)
    if young != "default":
        os.environ["DOTNET_GCgen0size"] = f"{int(young) * MIB:x}"
    with tempfile.TemporaryDirectory(prefix="akkakv-tail-") as data:
        system, _ = compare.start_akkakv(options, "akkakv", f"{data}/akkakv")
        os.environ.pop("DOTNET_GCgen0size", None)
        try:
            compare.make_ready(options, system)
            return [measure(options, system, pauses) for _ in range(options.rounds)]
        finally:
            system.stop()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--root", default=pathlib.Path(__file__).resolve().parents[2], help="the checkout with the built programs")
    parser.add_argument("--kind", choices=["reads", "writes"], default="reads")
    parser.add_argument("--young", default="default,2,256", help="sizes of the young generation in MiB")
    parser.add_argument("--starts", type=int, default=2, help="how often a cluster is started with each size")
    parser.add_argument("--rounds", type=int, default=4, help="for each start")
    options = parser.parse_args()
    pauses, rows = Pauses(), collections.defaultdict(list)
    for young in options.starts * options.young.split(","):
        rows[young] += rounds_with(options, young, pauses)
    print(f"| Young generation, MiB | highest {options.kind}/s | p50 ms | p99.9 ms | p99.9 ÷ p50 | collections | mean pause of one, ms "
          "| longest pause of a core, ms |\n|---|" + 7 * "---:|")
    for young, rounds in rows.items():
        highest, median, tail, ratio, count, pause, stop = map(statistics.median, zip(*rounds))
        ratios = [row[3] for row in rounds]
        print(f"| {young} | {highest:,.0f} | {median:.2f} | {tail:.1f} | {ratio:.1f} ({min(ratios):.1f} to {max(ratios):.1f}) | {count:.0f} "
              f"| {pause:.1f} | {stop:.0f} |")


if __name__ == "__main__":
    main()
