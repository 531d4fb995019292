#!/usr/bin/env python3
"""Runs three nodes for an hour under a mixed load, 2,000 idle and 200 active connections and a fault every 30 s.

    dotnet build src/AkkaKv.Server -c Release
    python3 bench/soak/soak.py --minutes 60
    python3 bench/soak/soak.py --self-test      # only the tests of its checks, which also precede each run

Exit code 0: no acknowledged write was lost, no node's memory at the end exceeds 1.1 times that after ten minutes, and no node logged the
same line more than ten times a minute. 1: one of these failed, or a node ended by itself. Standard library only.
"""

import argparse
import asyncio
import collections
import os
import resource
import shutil
import sys
import tempfile
import time
import unittest

import clients
import nodes as node_processes
import verdict

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "compare"))
import compare  # noqa: E402

BASELINE_MINUTES = 10
ERRORS_SHOWN = 20


async def sample_memory(nodes, began, samples, deaths, stop):
    while not stop.is_set():
        for node in nodes:
            if node.is_expected_to_run and node.process.poll() is not None:
                deaths.append(f"{node.name} ended by itself with exit code {node.process.returncode}; see {node.log}")
                node.is_expected_to_run = False
            elif (size := node.resident_kilobytes()) is not None:
                samples.append((time.monotonic() - began, node.name, size))
        await asyncio.sleep(1)


async def soak(options, nodes):
    """Returns the problems by condition."""
    began = time.monotonic()
    faults = [("the start", None)]

    def tell(text):
        print(f"{time.monotonic() - began:7.1f} s  {text}", flush=True)

    def tell_fault(kind, node):
        faults.append((kind, node.port))
        tell(f"{kind} {node.name}")

    for node in nodes:
        node.start()
    for node in nodes:
        await node.wait_ready()
    tell("the nodes are ready")
    stop, stop_sampling = asyncio.Event(), asyncio.Event()
    ports = [node.port for node in nodes]
    pause = options.active / options.rate
    active = [clients.ActiveClient(number, ports, pause, lambda: faults[-1]) for number in range(options.active)]
    samples, deaths = [], []
    sampling = asyncio.create_task(sample_memory(nodes, began, samples, deaths, stop_sampling))
    idle = [asyncio.create_task(clients.hold_connection(ports[number % 3], stop)) for number in range(options.idle)]
    load = [asyncio.create_task(client.run(stop)) for client in active]
    end = began + 60 * options.minutes
    await node_processes.cause_faults(nodes, options.fault_every, end - options.fault_every / 2, tell_fault)
    await asyncio.sleep(max(0, end - time.monotonic()))
    stop.set()
    stop_sampling.set()
    await asyncio.gather(*load, sampling)
    for task in idle:
        task.cancel()
    tell("the load has ended; every key is read back")
    for node in nodes:
        await node.wait_ready()
    await asyncio.gather(*(client.read_back() for client in active))
    report_load(active, samples, options)
    acknowledged = sum(key.acknowledged for client in active for key in client.keys)
    return {
        "no acknowledged write is lost": verdict.lost_writes(acknowledged, [error for client in active for error in client.errors]),
        "the memory does not grow": verdict.resident_memory(samples, 60 * baseline_minutes(options)),
        "the log does not repeat itself": [line for node in nodes for line in verdict.repeated_lines(node.name, node.lines())],
        "no node ends by itself": deaths,
    }


def baseline_minutes(options):
    """A run of less than twenty minutes compares its end with its middle, when the runtime still grows: its figures are only a hint."""
    return min(BASELINE_MINUTES, options.minutes / 2)


def report_load(active, samples, options):
    counts = sum((client.counts for client in active), collections.Counter())
    for name, count in counts.most_common():
        print(f"{count:9,}  {name}")
    end = max(when for when, _, _ in samples)
    for node in sorted({name for _, name, _ in samples}):
        sizes = [verdict.median_of(samples, node, begin) for begin in (60 * baseline_minutes(options), end - verdict.ROUND_SECONDS)]
        print(f"{node}: {', then '.join('?' if size is None else f'{size / 1024:.0f} MiB' for size in sizes)}")
        course = [verdict.median_of(samples, node, begin) or 0 for begin in range(0, int(end), verdict.ROUND_SECONDS)]
        print(f"  in each round of faults: {' '.join(f'{size / 1024:.0f}' for size in course)}")


def report(conditions):
    """Prints the conditions with their problems, and returns the exit code."""
    for condition, problems in conditions.items():
        print(f"{'FAILED' if problems else 'ok':6}  {condition}")
        for problem in problems[:ERRORS_SHOWN]:
            print(f"          {problem}")
        if len(problems) > ERRORS_SHOWN:
            print(f"          and {len(problems) - ERRORS_SHOWN} more")
    return 1 if any(conditions.values()) else 0


def tests_pass():
    tests = unittest.defaultTestLoader.discover(os.path.dirname(os.path.abspath(__file__)))
    return unittest.TextTestRunner(verbosity=0).run(tests).wasSuccessful()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--minutes", type=float, default=60)
    parser.add_argument("--idle", type=int, default=2000, help="connections that send one request and stay open")
    parser.add_argument("--active", type=int, default=200, help="connections that read and write")
    parser.add_argument("--rate", type=float, default=1000, help="requests a second of all active connections, at most")
    parser.add_argument("--fault-every", type=float, default=30, help="seconds between two faults")
    parser.add_argument("--root", default=node_processes.CHECKOUT, help="the checkout with the built server; default: this one")
    parser.add_argument("--data", help="keep the data and logs here; default: a temporary directory, which a sound run removes")
    parser.add_argument("--self-test", action="store_true")
    options = parser.parse_args()
    if not tests_pass():
        raise SystemExit("The checks of this program are wrong, so a run would show nothing.")
    if options.self_test:
        return 0
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    data = options.data or tempfile.mkdtemp(prefix="akkakv-soak-")
    os.makedirs(data, exist_ok=True)
    port = compare.free_ports(320)
    program = f"{options.root}/src/AkkaKv.Server/bin/Release/net10.0/AkkaKv.Server.dll"
    nodes = [node_processes.Node(number, program, data, port) for number in range(3)]
    try:
        code = report(asyncio.run(soak(options, nodes)))
    finally:
        node_processes.stop_all(nodes)
    if code == 0 and options.data is None:
        shutil.rmtree(data, ignore_errors=True)
    else:
        print(f"The data and logs are in {data}.")
    return code


if __name__ == "__main__":
    sys.exit(main())
