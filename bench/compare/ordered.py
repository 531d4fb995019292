#!/usr/bin/env python3
"""Measures the ordered requests of two builds in turns, and plain ones for comparison. Build both servers and the client's benchmarks.

Commands come from redis-benchmark, as in transactions.py. The other requests come from the .NET client over HTTP, with 48 callers.
BullMQ runs as in jobs.py, with 16 jobs in flight, and needs its NODE_PATH. Each figure is the median of the rounds.
The processor time is that of all servers.
"""

import argparse
import asyncio
import contextlib
import statistics
import sys
import time
from collections.abc import Callable

import jobs
import transactions
from servers import BUILT_SERVER, ROOT, Cluster, Redis, print_head, print_row, scratch_directory

sys.path.append(f"{ROOT}/bench/soak")
from client_process import ClientProcess

# By name: the command, and the length of its pipeline.
COMMANDS = {
    "set": (transactions.WORKLOADS["set"], 1),
    "set-pipeline": (transactions.WORKLOADS["set"], 16),
    "get": (["get", transactions.KEY], 1),
    "mset": (transactions.WORKLOADS["mset"], 1),
    "enqueue": (transactions.WORKLOADS["enqueue"], 1),
    "lmove": (["lmove", "source", "target", "left", "right"], 1),
}
OPERATIONS = ["put", "http-get", "replace", "strong-get", "strong-put", "strong-put-new", "transact-2-buckets"]
PUSHED = 1000
JOBS_MIN = 300

# Runs for about so many seconds, and returns the requests a second and the microseconds of processor time for each.
Load = Callable[[float], tuple[float, float]]


def command_load(cluster: Cluster, name: str) -> Load:
    command, pipeline = COMMANDS[name]
    rate = 1000.0

    def run(seconds: float) -> tuple[float, float]:
        nonlocal rate
        requests = max(int(rate * seconds), transactions.CONNECTIONS * pipeline)
        with Redis(cluster.resp.ports[0]) as client:
            while name == "lmove" and client("llen", "source") <= requests:
                client("rpush", "source", *PUSHED * [transactions.VALUE])
        rate, cost = transactions.measure(cluster.resp, command, requests, pipeline)
        return rate, cost

    return run


def operation_load(cluster: Cluster, client: ClientProcess, name: str) -> Load:
    def run(seconds: float) -> tuple[float, float]:
        spent = -transactions.processor_seconds(cluster.resp.processes[0].pid)
        rate = asyncio.run(client.run(f"http:{name.removeprefix('http-')}", int(1000 * seconds)))["rate"]
        return rate, 1e6 * (spent + transactions.processor_seconds(cluster.resp.processes[0].pid)) / (rate * seconds)

    return run


def job_load(cluster: Cluster) -> Load:
    rate = 0.0

    def run(seconds: float) -> tuple[float, float]:
        nonlocal rate
        count = max(int(rate * seconds), JOBS_MIN)
        spent = -transactions.processor_seconds(cluster.resp.processes[0].pid)
        rate = jobs.rate(cluster.resp, count, concurrency=16)
        return rate, 1e6 * (spent + transactions.processor_seconds(cluster.resp.processes[0].pid)) / count

    return run


def load_of(cluster: Cluster, client: ClientProcess, name: str) -> Load:
    if name in COMMANDS:
        return command_load(cluster, name)
    return operation_load(cluster, client, name) if name in OPERATIONS else job_load(cluster)


def compare_loads(name: str, ours: Load, base: Load, options: argparse.Namespace) -> None:
    for load in (ours, base):
        until = time.monotonic() + options.warm_up
        while time.monotonic() < until:
            load(1)
    rounds = [(ours(options.seconds), base(options.seconds)) for _ in range(options.rounds)]
    rows = [(rate, other, rate / other, cost, spent) for (rate, cost), (other, spent) in rounds]
    print_row(name, *(statistics.median(column) for column in zip(*rows, strict=True)))


def main() -> None:
    names = [*COMMANDS, "bullmq", *OPERATIONS]
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", default=BUILT_SERVER, help="two published builds warm up sooner than two that are only built")
    parser.add_argument("--base", required=True, help="the server of the other build")
    parser.add_argument("--only", nargs="+", choices=names, default=names)
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--loops", type=int, default=1, help="event loops of each node")
    parser.add_argument("--rounds", type=int, default=7)
    parser.add_argument("--seconds", type=float, default=2, help="of a round")
    parser.add_argument("--warm-up", type=float, default=30, help="seconds for each request and build, while the nodes compile")
    options = parser.parse_args()
    settings = [f"--Node:Loops={options.loops}"]
    with scratch_directory() as data, contextlib.ExitStack() as running:
        clusters = [running.enter_context(Cluster(options.server, f"{data}/this", options.nodes, settings)),
                    running.enter_context(Cluster(options.base, f"{data}/base", options.nodes, settings))]
        clients = [running.enter_context(ClientProcess(str(ROOT), ["operations", "1", ",".join(one.http.endpoints), ""]))
                   for one in clusters]
        print_head("Request", "Requests/s", "Base requests/s", "÷ base", "µs of processor each", "Base µs of processor each")
        for name in options.only:
            ours, base = (load_of(cluster, client, name) for cluster, client in zip(clusters, clients, strict=True))
            compare_loads(name, ours, base, options)


if __name__ == "__main__":
    main()
