#!/usr/bin/env python3
"""Soaks the .NET client against three node processes, with HTTP/1.1 and with HTTP/2. Linux only.

    dotnet build AkkaKv.sln -c Release && python3 bench/soak/client.py --minutes 10

Each cycle has 10,000 parallel calls, cancellation storms, disposed clients, a change of all host names, a node asleep, and two nodes
killed and restarted. The run fails if a call hangs, a write was misreported, a client does not recover, a sleeping node costs a worker
more than one write, or descriptors, timers or memory grow.
"""

import argparse
import asyncio
import os
import signal
import time

import nodes
from client_process import ClientProcess

WORKERS = 8
GROWTH_MAX = {"descriptors": 24, "timers": 16, "heap": 8 << 20, "resident": 128 << 20}
FAILURES = []


def require(condition, text):
    if not condition:
        FAILURES.append(text)
        print(f"  FAILED: {text}, at a load average of {os.getloadavg()[0]:.0f}", flush=True)


async def on_all(clients, label, command, number=0):
    results = await asyncio.gather(*(client.run(command, number) for client in clients))
    if label:
        print(f"  {label}:", "; ".join(f"{client.name} {result}" for client, result in zip(clients, results)), flush=True)
    return results


async def sleep_one(options, node, clients):
    await on_all(clients, "workers in the storms", "pace", options.sleep_rate or options.rate)
    await asyncio.sleep(2)
    node.process.send_signal(signal.SIGSTOP)
    await asyncio.sleep(8)
    tallies = await on_all(clients, f"{node.name} asleep", "pace", options.rate)
    node.process.send_signal(signal.SIGCONT)
    for tally in tallies:
        require(tally.get("indeterminate", 0) <= WORKERS, "a sleeping node has cost a worker more than one write")


async def lose_two(options, lost, clients):
    for node in lost:
        await node.end(signal.SIGKILL)
    await asyncio.sleep(5)
    for node in lost:
        node.start()
    for node in lost:
        await node.wait_ready()
    await asyncio.sleep(5)
    await on_all(clients, "two nodes gone and back", "pace", options.rate)


async def cycle(options, number, cluster, clients):
    await on_all(clients, None, "pace", options.rate)
    await on_all([clients[number % len(clients)]], "errors of 10,000 parallel calls", "burst", 10_000)
    await on_all(clients, "cancelled calls", "cancel", 5)
    await on_all(clients, "calls of disposed clients", "dispose", 3)
    await on_all(clients, "followed the names", "names")
    await sleep_one(options, cluster[number % 3], clients)
    await asyncio.sleep(3)
    await lose_two(options, [node for node in cluster if node is not cluster[number % 3]], clients)
    await asyncio.sleep(options.calm_seconds)
    for tally in await on_all(clients, "calm", "pace", 0):
        require(tally.get("ok") and not tally.keys() & {"refused", "indeterminate"}, "a client has not recovered")
    return await on_all(clients, "usage", "usage")


async def soak(options):
    async with nodes.three_nodes(options.root, options.port) as cluster:
        urls = ",".join(f"http://{node.host}:{node.port}" for node in cluster)
        clients = [ClientProcess(options.root, ["soak", version, urls], f"HTTP/{version}") for version in ("1.1", "2")]
        usages, began = [], time.monotonic()
        while time.monotonic() - began < 60 * options.minutes or len(usages) <= len(clients):
            print(f"cycle {len(usages) + 1} at {time.monotonic() - began:.0f} s", flush=True)
            usages.append(await cycle(options, len(usages), cluster, clients))
        await on_all(clients, "verified writes", "verify")
        # The baseline is the first cycle after which each client has had its burst.
        for client, first, last in zip(clients, usages[len(clients) - 1], usages[-1]):
            for name, growth in GROWTH_MAX.items():
                require(last[name] <= first[name] + growth, f"{name} of {client.name} grew from {first[name]} to {last[name]}")
        if FAILURES:
            raise SystemExit(f"FAILED: {FAILURES}")
        print(f"PASSED after {time.monotonic() - began:.0f} s")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--root", default=nodes.CHECKOUT, help="a checkout with a Release build")
    parser.add_argument("--port", type=int, default=18401, help="the first node's HTTP port")
    parser.add_argument("--minutes", type=float, default=10, help="a run has at least three cycles")
    parser.add_argument("--rate", type=int, default=50, help="the most calls a second of each client's workers")
    parser.add_argument("--sleep-rate", type=int, help="the same while a node sleeps; above 8000 the workers do not pause")
    parser.add_argument("--calm-seconds", type=float, default=40, help="the time without faults in each cycle")
    asyncio.run(soak(parser.parse_args()))
