#!/usr/bin/env python3
"""Overwrites a million keys of 1 KiB on three nodes for 30 minutes, and kills a node every 30 s: first with compaction, then without.

    python3 bench/soak/churn.py --page artifacts/churn.md

Half of the requests are reads. The page has space, throughput, latencies and restart times as a table and as plots. It needs about 20 GB
of disk. To explain slow commits, it needs root and tracefs (see kernel_trace.py).
Exit code 1: a goal was missed. Standard library only.
"""

import argparse
import asyncio
import json
import os
import signal
import subprocess
import sys
import tempfile
import time

import churn_page
import nodes as node_processes
import slow_commits
from kernel_trace import Discards
from page_reports import PageReports
from pauses import CompactionTime, Pauses

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "compare"))
import compare  # noqa: E402

PROGRAMS = f"{node_processes.CHECKOUT}/artifacts/churn"
SLICE_SECONDS = 30
SAMPLE_SECONDS = 0.2

# Compaction comes first: after a time without it, it would have a backlog that normal operation never has.
PHASES = [("uniform", True), ("zipf", True), ("zipf", False), ("uniform", False)]


def publish():
    """As native code: with a restart every 30 s, the run would otherwise measure the compiler."""
    for name in ("Server", "Cli"):
        subprocess.run(["dotnet", "publish", f"{node_processes.CHECKOUT}/src/AkkaKv.{name}", "-o", f"{PROGRAMS}/{name}"], check=True)


async def bench(options, nodes, seconds, *arguments):
    process = await asyncio.create_subprocess_exec(
        "dotnet", f"{PROGRAMS}/Cli/akkakv.dll", "bench", "-o", "json", "--value-size", "1024",
        "--keys", str(options.keys), "--warmup", "500ms", "--duration", f"{round(1000 * seconds)}ms", *arguments,
        *(f"--endpoint=http://127.0.0.1:{node.port}" for node in nodes), stdout=asyncio.subprocess.PIPE, stderr=asyncio.subprocess.PIPE)
    report, errors = await process.communicate()
    if not report:
        raise SystemExit(f"akkakv bench measured nothing: {errors.decode()}")
    return json.loads(report)


async def restart(node, delay=0):
    """Returns the seconds from the start of the process until it is ready."""
    await asyncio.sleep(delay)
    await node.end(signal.SIGKILL)
    began = time.monotonic()
    node.start()
    await node.wait_ready()
    return time.monotonic() - began


def bytes_in(directory):
    while True:
        try:
            return sum(entry.stat().st_size for entry in os.scandir(directory))
        except FileNotFoundError:
            continue  # A compaction has deleted a file meanwhile.


async def measure_slice(options, nodes, pauses, compactions, reports, discards, number, distribution):
    """The first half has the kill and the restart. They would hide the cost of the compaction, so the second half is measured apart."""
    def half(seed):
        return bench(options, nodes, SLICE_SECONDS / 2 - 1, "--no-preload", "--distribution", distribution, "--seed", str(seed))

    async def counting(watched, work):
        before = [node.store_facts() for node in watched]
        result = await work
        facts.extend(zip(watched, before, [node.store_facts() for node in watched]))
        return result

    async def kill():
        seconds = await restart(killed, delay=1.5)
        compactions.follow()
        return seconds

    async def sample_files():
        while True:
            file_bytes.extend(bytes_in(node.directory) for node in nodes)
            await asyncio.sleep(SAMPLE_SECONDS)

    # The counters of the killed node start again, so its commits count from the second half on.
    killed, facts, file_bytes = nodes[number % 3], [], []
    sampling = asyncio.create_task(sample_files())
    pauses.take()
    compactions.follow()
    restarting, restart_seconds = await counting([node for node in nodes if node is not killed], asyncio.gather(half(2 * number), kill()))
    steady = await counting(nodes, half(2 * number + 1))
    sampling.cancel()
    counted = {name: sum(int(new[name]) - int(old[name]) for _, old, new in facts) for name in churn_page.COUNTERS}
    steady_compactions = sum(int(new["compactions"]) - int(old["compactions"]) for _, old, new in facts[-len(nodes):])
    seen = slow_commits.Observations(reports.all(), pauses.take(), compactions.take(), compactions.rests.take(), discards.all())
    slow = [commit for node, old, new in facts for commit in slow_commits.between(node.name, old, new, seen)]
    return {"slow": slow, "restarting": restarting, "steady": steady, "restartSeconds": restart_seconds, **counted,
            "compactionSeconds": sum(work.seconds for work in seen.compactions), "tracesReports": reports.is_traced(),
            "steadyCompactions": steady_compactions, "liveBytes": max(int(new["liveBytes"]) for _, _, new in facts), "fileBytes": max(file_bytes)}


async def churn(options, nodes, reports, discards):
    pauses, compactions = Pauses(), CompactionTime(nodes)
    for node in nodes:
        node.start()
    for node in nodes:
        await node.wait_ready()
    print(f"Writing {options.keys:,} keys.", flush=True)
    if (await bench(options, nodes, 1, "--connections", "256"))["misses"]:
        raise SystemExit("Some keys were not written, so the run would show nothing.")
    print("Overwriting keys until every node compacts.", flush=True)
    for seed in range(1000, 1100):
        if all(int(node.store_facts()["compactions"]) for node in nodes):
            break
        await bench(options, nodes, 10, "--no-preload", "--read-share", "0", "--connections", "256", "--seed", str(seed))
    slices = []
    for distribution, compacts in PHASES:
        for node in nodes:
            if not compacts and "--Store:Compaction=false" not in node.command:
                node.command.append("--Store:Compaction=false")
                await restart(node)
        for _ in range(max(1, round(60 * options.minutes / SLICE_SECONDS / len(PHASES)))):
            figures = await measure_slice(options, nodes, pauses, compactions, reports, discards, len(slices), distribution)
            slices.append({"distribution": distribution, "compacts": compacts, **figures})
            print(churn_page.row(slices[-1:]), flush=True)
    return slices


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--minutes", type=float, default=30)
    parser.add_argument("--keys", type=int, default=1_000_000)
    parser.add_argument("--page", default="artifacts/churn.md", help="the page to write; its plots get the same name with .svg")
    options = parser.parse_args()
    os.makedirs(os.path.dirname(os.path.abspath(options.page)), exist_ok=True)
    publish()
    with tempfile.TemporaryDirectory(prefix="akkakv-churn-") as data, PageReports() as reports, Discards() as discards:
        port = compare.free_ports(320)
        nodes = [node_processes.Node(number, f"{PROGRAMS}/Server/AkkaKv.Server.dll", data, port) for number in range(3)]
        try:
            slices = asyncio.run(churn(options, nodes, reports, discards))
        finally:
            node_processes.stop_all(nodes)
    print(churn_page.write(options, slices))
    failures = [text for is_met, text in churn_page.goals(slices) if not is_met]
    for text in failures:
        print(f"FAILED: {text}.", file=sys.stderr)
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
