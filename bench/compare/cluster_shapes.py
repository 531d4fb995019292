#!/usr/bin/env python3
"""The processor time of the workloads of transactions.py on five nodes, and with two event loops, beside three nodes with one loop.

On three nodes, a single thread is the leader of all keys. The other shapes show what several leaders, or several loops, cost.
Build the server first.
"""

import argparse
import contextlib
import statistics

import compare
from servers import BUILT_SERVER, Cluster, print_head, print_row, scratch_directory
from transactions import WORKLOADS, children_of, measure, processor_seconds, warm_up

# Nodes, and the event loops of each.
SHAPES = ((3, 1), (5, 1), (3, 2))


def shares_of_nodes(system: compare.System, command: list[str], requests: int) -> list[float]:
    """The processor time of a request on each node, in microseconds, ascending."""
    nodes = children_of(system.processes[0].pid)
    before = list(map(processor_seconds, nodes))
    measure(system, command, requests)
    return sorted(1e6 * (processor_seconds(node) - start) / requests for node, start in zip(nodes, before, strict=True))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", default=BUILT_SERVER)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=float, default=2, help="of a round")
    parser.add_argument("--warm-up", type=float, default=5, help="seconds for each node and workload, tripled for the first")
    options = parser.parse_args()
    with scratch_directory() as data, contextlib.ExitStack() as running:
        systems = [running.enter_context(Cluster(options.server, f"{data}/{nodes}-{loops}", nodes, [f"--Node:Loops={loops}"])).resp
                   for nodes, loops in SHAPES]
        print_head("Workload", "µs of processor on three nodes", "five nodes ÷ that", "two loops ÷ that", "µs on each of the three")
        for number, (name, command) in enumerate(WORKLOADS.items()):
            # Each node compiles its own code, and the first workload needs most of it.
            seconds = options.warm_up * (3 if number == 0 else 1)
            sizes = [(one, int(options.seconds * warm_up(one, command, seconds * len(one.ports)))) for one in systems]
            rounds = [[measure(one, command, size)[1] for one, size in sizes] for _ in range(options.rounds)]
            rows = [(three, five / three, loops / three) for three, five, loops in rounds]
            shares = ", ".join(f"{share:.0f}" for share in shares_of_nodes(systems[0], command, sizes[0][1]))
            print_row(name, *(statistics.median(column) for column in zip(*rows, strict=True)), shares)


if __name__ == "__main__":
    main()
