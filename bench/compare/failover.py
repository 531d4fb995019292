#!/usr/bin/env python3
"""Measures the logs of three nodes under faults. Build the server first.

"kill" and "hang" give the longest time between two replies to INCR at another node, in the rounds whose victim was the leader.
"catch-up" gives the time from the start of a node that has missed many writes to the first write that needs its vote. With --bytes 500
the missed entries exceed what a leader keeps, so the node copies a snapshot.
"""

import argparse
import asyncio
import contextlib
import itertools
import re
import signal
import statistics
import subprocess
import sys
import time
import urllib.request

import compare
from servers import BUILT_SERVER, ROOT, Redis, RedisError, print_head, print_row, scratch_directory

sys.path.append(f"{ROOT}/bench/soak")
from nodes import Node, stop_all

REDIS_OFFSET = 10
SIGNALS = {"kill": signal.SIGKILL, "hang": signal.SIGSTOP}


def terms_won(node: Node) -> int:
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{node.host}:{node.port}/metrics") as answer:
        return sum(map(int, re.findall(r"(?m)^akkakv_terms_won_total\S* (\d+)", answer.read().decode())))


def count(node: Node) -> None:
    """Returns after one write has succeeded."""
    while True:
        with contextlib.suppress(OSError, RedisError), Redis(node.port + REDIS_OFFSET) as client:
            client("incr", "count")
            return
        time.sleep(0.01)


def longest_pause(origin: Node, victim: Node, fault: signal.Signals) -> float:
    replies: list[float] = []
    for seconds, is_before in ((0.5, True), (2.0, False)):
        until = time.monotonic() + seconds
        while time.monotonic() < until:
            count(origin)
            replies.append(time.monotonic())
        if is_before:
            victim.process.send_signal(fault)
            del replies[:-1]
    return max(later - earlier for earlier, later in itertools.pairwise(replies))


def failovers(nodes: list[Node], fault: signal.Signals, rounds: int) -> list[float]:
    pauses: list[float] = []
    while len(pauses) < rounds:
        # A node that has won no election since its start does not lead.
        victim = max(nodes, key=terms_won)
        others = [node for node in nodes if node is not victim]
        before = sum(map(terms_won, others))
        pause = longest_pause(others[len(pauses) % 2], victim, fault)
        if sum(map(terms_won, others)) > before:
            pauses.append(1000 * pause)
        asyncio.run(victim.end(signal.SIGKILL))
        victim.start()
        asyncio.run(victim.wait_ready())
    return pauses


def catch_up(nodes: list[Node], writes: int, size: int) -> float:
    origin, other, late = nodes
    asyncio.run(late.end(signal.SIGKILL))
    count(origin)
    load = ["-q", "-P", "64", "-c", "8", "-r", str(1 << 30), "-n", str(writes), "-d", str(size), "-t", "set"]
    subprocess.run(["redis-benchmark", "-p", str(origin.port + REDIS_OFFSET), *load], check=True, stdout=subprocess.DEVNULL)
    asyncio.run(other.end(signal.SIGKILL))
    began = time.monotonic()
    late.start()
    count(origin)
    return 1000 * (time.monotonic() - began)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", nargs="+", choices=[*SIGNALS, "catch-up"], default=[*SIGNALS, "catch-up"])
    parser.add_argument("--rounds", type=int, default=5, help="of each failover")
    parser.add_argument("--writes", type=int, default=1_000_000, help="that the node misses")
    parser.add_argument("--bytes", type=int, default=100, help="of each value")
    options = parser.parse_args()
    print_head("Fault", "Median ms", "Longest ms")
    for name in options.only:
        with scratch_directory() as data, contextlib.ExitStack() as running:
            port = compare.free_ports(120)
            nodes = [Node(number, BUILT_SERVER, data, port) for number in range(3)]
            running.callback(stop_all, nodes)
            for node in nodes:
                node.command += ["--Node:Loops=1", f"--Node:RedisListen=127.0.0.1:{node.port + REDIS_OFFSET}"]
                node.start()
            for node in nodes:
                asyncio.run(node.wait_ready())
            times = failovers(nodes, SIGNALS[name], options.rounds) if name in SIGNALS else [catch_up(nodes, options.writes, options.bytes)]
            print_row(name, statistics.median(times), max(times))


if __name__ == "__main__":
    main()
