#!/usr/bin/env python3
"""Measures what an idle connection costs, how much one greedy client slows the others, and the goodput under
overload. About six minutes.

    dotnet build AkkaKv.sln -c Release
    python3 bench/compare/costs.py

It needs redis-cli and redis-benchmark, and a limit of 20,000 open files.
"""

import argparse
import collections
import contextlib
import pathlib
import resource
import socket
import statistics
import subprocess
import tempfile

import compare

IDLE_CONNECTIONS = 10_000
SECONDS = 5


def info(port, name):
    lines = subprocess.check_output(["redis-cli", "-p", str(port), "info"], text=True).splitlines()
    return next(int(line.partition(":")[2]) for line in lines if line.startswith(f"{name}:"))


def idle_connections(resp, http):
    """Each protocol on another node, so that neither reuses the memory of the other."""
    print(f"\n| {IDLE_CONNECTIONS:,} idle connections | Resident KiB for each |\n|---|---:|")
    kinds = [("RESP", resp, b"GET absent\r\n", b"$-1"), ("HTTP", http, b"GET /kv/idle/absent HTTP/1.1\r\nHost: costs\r\n\r\n", b"HTTP/1.1 404")]
    for node, (name, system, request, reply) in enumerate(kinds):
        def use(connection):
            connection.sendall(request)
            if not connection.recv(4096).startswith(reply):
                raise SystemExit(f"the node has refused or closed a connection of {name}")
            return connection

        before = info(resp.ports[node], "used_memory_rss")
        with contextlib.ExitStack() as stack:
            connections = [use(stack.enter_context(connect(system.ports[node]))) for _ in range(IDLE_CONNECTIONS)]
            after = info(resp.ports[node], "used_memory_rss")
            use(connections[0])
        print(f"| {name} | {(after - before) / IDLE_CONNECTIONS / 1024:.1f} |")


def connect(port):
    return socket.create_connection(("127.0.0.1", port), timeout=30)


@contextlib.contextmanager
def slow_reader(port):
    with connect(port) as connection:
        connection.sendall(b"SETRANGE large 999999 x\r\n" + b"GET large\r\n" * 2000)
        yield


@contextlib.contextmanager
def benchmark(port, arguments):
    with subprocess.Popen(["redis-benchmark", "-p", str(port), "-n", "1000000000", *arguments.split()], stdout=subprocess.DEVNULL) as process:
        try:
            yield
            if process.poll() is not None:
                raise SystemExit("redis-benchmark ended early, so the row shows nothing")
        finally:
            process.kill()


def neighbours(options, resp):
    port = resp.ports[0]
    modest = compare.System(resp.target, resp.endpoints[:1], resp.flags)
    kinds = {
        "no other client": contextlib.nullcontext,
        "one client that asks for 2 GB and never reads": lambda: slow_reader(port),
        "50 clients that increment one key": lambda: benchmark(port, "-c 50 -t incr"),
        "one client with pipelines of 10,000 writes": lambda: benchmark(port, "-c 1 -P 10000 -r 100000 -t set"),
        "50 clients that write different keys": lambda: benchmark(port, "-c 50 -r 100000 -t set"),
    }
    rounds = collections.defaultdict(list)
    for name in list(kinds) * 3:
        with kinds[name]():
            rounds[name].append(compare.run_load(options, modest, 0.5, 16, SECONDS, 1, False, flags=["--rate=500"]))
    print("\n| 500 requests a second, on one node with | read p50 ms | read p99 ms | write p50 ms | write p99 ms | highest p99 | errors |")
    print("|---|" + "---:|" * 6)
    for name, reports in rounds.items():
        figures = [[report[kind][figure] / 1000 for report in reports] for kind in ("reads", "writes") for figure in ("p50", "p99")]
        errors = "; ".join(reason for report in reports for reason in report["voidBecause"])
        print(f"| {name} | {' | '.join(f'{statistics.median(each):.1f}' for each in figures)} | {max(map(max, figures)):.1f} | {errors or 'none'} |")


def goodput(options, name, system):
    """Refused writes do not count. The generator retries at once, which is harder on a node than Retry-After asks."""
    rounds = {clients: [] for clients in (6, 25, 100)}
    for clients in list(rounds) * 3:
        rounds[clients].append(compare.run_load(options, system, 0, clients, SECONDS, 2, False, compare.Data(10_000, value_bytes=1 << 20)))
    print(f"\n| {name} clients that put 1 MiB | Acknowledged a second, median | Range | Errors |\n|---:|---:|---:|---|")
    for clients, reports in rounds.items():
        low, median, high = sorted(report["operationsPerSecond"] for report in reports)
        errors = sum((collections.Counter(report["errors"]) for report in reports), collections.Counter())
        print(f"| {clients} | {median:.0f} | {low:.0f} to {high:.0f} | {', '.join(f'{n} × {kind}' for kind, n in errors.items()) or 'none'} |")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--root", default=pathlib.Path(__file__).resolve().parents[2], help="the checkout with the built programs")
    options = parser.parse_args()
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    with tempfile.TemporaryDirectory(prefix="akkakv-costs-") as data:
        resp, http = compare.start_akkakv(options, "akkakv", f"{data}/akkakv", [f"--Limits:ConnectionsMax={IDLE_CONNECTIONS + 100}"])
        try:
            compare.make_ready(options, resp)
            compare.make_ready(options, http)
            idle_connections(resp, http)
            neighbours(options, resp)
            goodput(options, "HTTP", http)
            goodput(options, "RESP", resp)
        finally:
            resp.stop()


if __name__ == "__main__":
    main()
