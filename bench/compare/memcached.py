#!/usr/bin/env python3
"""Measures the commands of memcached beside one memcached. Build the solution first.

memcached keeps its items in the memory of one process. One node with a memory store makes the same promise; its worst ratio comes first.
Three nodes also wait for two disks or two versions. The seed draws the names, the values and the order of the keys.
"""

import argparse
import asyncio
import contextlib
import random
import statistics
import sys

import compare
from servers import BUILT_SERVER, ROOT, Cluster, print_head, print_row, scratch_directory

sys.path.append(f"{ROOT}/bench/soak")
from client_process import ClientProcess

COMMANDS = ["set", "get", "get-10-keys", "set-64-KiB", "get-64-KiB", "replace", "gets-cas", "set-delete", "incr", "append", "touch", "gat",
            "ms", "mg"]
SHAPES = {1: ["--Store:Kind=memory", "--Node:Loops=1"], 3: ["--Node:Loops=1"]}


async def measure(options: argparse.Namespace, clients: list[ClientProcess]) -> list[tuple[list[float], str]]:
    """The last client is that of memcached. A row has the ratios of the others to it, and its rate."""
    rows = []
    for at, command in enumerate(options.only):
        for client in clients:
            # The first command also compiles the code that all share.
            await client.run(command, options.warm_up_millis * (1 if at else 5))
        rounds = [[(await client.run(command, options.millis))["rate"] for client in clients] for _ in range(options.rounds)]
        columns = zip(*([*(rate / theirs for rate in ours), theirs] for *ours, theirs in rounds), strict=True)
        rows.append(([statistics.median(column) for column in columns], command))
    return rows


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("only", nargs="*", default=COMMANDS, help=f"some of {', '.join(COMMANDS)}; default: all")
    parser.add_argument("--server", default=BUILT_SERVER)
    parser.add_argument("--seed", type=int, default=random.randrange(10**6))
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--millis", type=int, default=400, help="of a round")
    parser.add_argument("--warm-up-millis", type=int, default=1200, help="for each system and command")
    options = parser.parse_args()
    print(f"Seed: {options.seed}", flush=True)
    with scratch_directory() as data, contextlib.ExitStack() as running:
        memcached = compare.start_memcached(options, "memcached", f"{data}/memcached")[0]
        running.callback(memcached.stop)
        systems = []
        for nodes, settings in SHAPES.items():
            port = compare.free_ports(nodes)
            running.enter_context(Cluster(options.server, f"{data}/{nodes}", nodes, [f"--memcached-port={port}", *settings]))
            systems.append(list(range(port, port + nodes)))
        clients = [running.enter_context(ClientProcess(ROOT, ["memcached", str(options.seed), ",".join(map(str, ports))]))
                   for ports in (*systems, memcached.ports)]
        rows = asyncio.run(measure(options, clients))
    print_head("Command", "one node in memory ÷ memcached", "three nodes ÷ memcached", "memcached, requests/s")
    for figures, name in sorted(rows):
        print_row(name, *figures)


if __name__ == "__main__":
    main()
