#!/usr/bin/env python3
"""Kills a node while it frees a compacted segment, and measures how long the syncs of another program on that disk wait.

    python3 bench/soak/killed_compaction.py OLD_CHECKOUT NEW_CHECKOUT

Build each checkout with "dotnet build -c Release" first. They take turns. Only a disk that discards freed blocks shows a difference.
"""

import argparse
import asyncio
import contextlib
import http.client
import os
import pathlib
import statistics
import sys
import tempfile
import time

import nodes as node_processes
from churn_page import SEGMENT_BYTES
from page_reports import sync_for

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "compare"))
import compare  # noqa: E402

VALUE = os.urandom(1 << 20)
PATIENCE_SECONDS, PROBE_SECONDS = 60, 0.3


def supersede_first_segment(node):
    with contextlib.closing(http.client.HTTPConnection(node.host, node.port, timeout=PATIENCE_SECONDS)) as connection:
        for _ in range(SEGMENT_BYTES // len(VALUE) + 1):
            connection.request("PUT", "/kv/bench/key?lww=true", VALUE)
            response = connection.getresponse()
            if problem := response.read():
                raise SystemExit(f"A write failed with status {response.status}: {problem.decode()}")


def wait_for_deletion(node):
    first, until = pathlib.Path(node.directory, "segment-0000000001.log"), time.monotonic() + PATIENCE_SECONDS
    while first.exists():
        if time.monotonic() > until:
            raise SystemExit(f"The node did not compact its first segment within {PATIENCE_SECONDS} s.")
        time.sleep(0.001)


def longest_sync(file):
    return max(1000 * (ended - began) for began, ended in sync_for(PROBE_SECONDS, file))


async def measure(checkout, port):
    """The longest sync after the kill, and during the next start, in milliseconds."""
    with tempfile.TemporaryDirectory(prefix="akkakv-killed-") as data, tempfile.TemporaryFile() as file:
        server = f"{checkout}/src/AkkaKv.Server/bin/Release/net10.0/AkkaKv.Server.dll"
        node = node_processes.Node(0, server, data, port, hosts=["127.0.0.1"])
        node.command += [f"--Cluster:{name}=1" for name in "NRW"]
        try:
            node.start()
            await node.wait_ready()
            supersede_first_segment(node)
            wait_for_deletion(node)
            node.process.kill()
            at_kill, at_start = longest_sync(file), 0
            node.process.wait()
            node.start()
            ready = asyncio.create_task(node.wait_ready())
            while not ready.done():
                at_start = max(at_start, await asyncio.to_thread(longest_sync, file))
            await ready
            return at_kill, at_start
        finally:
            node_processes.stop_all([node])


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("checkouts", nargs="*", default=[node_processes.CHECKOUT])
    parser.add_argument("--rounds", type=int, default=7)
    options = parser.parse_args()
    rounds, port = [], compare.free_ports(220)
    for number in range(options.rounds):
        print(f"Round {number + 1} of {options.rounds}", file=sys.stderr)
        rounds.append([asyncio.run(measure(checkout, port)) for checkout in options.checkouts])
    print("| Longest sync, ms: median (range) | at the kill | during the next start |\n|---|---:|---:|")
    for checkout, results in zip(options.checkouts, zip(*rounds)):
        cells = (f"{statistics.median(millis):.0f} ({min(millis):.0f} to {max(millis):.0f})" for millis in zip(*results))
        print(f"| {checkout} | {' | '.join(cells)} |")


if __name__ == "__main__":
    main()
