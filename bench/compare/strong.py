#!/usr/bin/env python3
"""Measures a strong bucket and etcd in turns, each with three nodes, and prints tables. About six minutes.

The load on keys uses HTTP for AkkaKv and gRPC for etcd. The single client of the locks and the faults uses etcd's JSON gateway.

    dotnet build AkkaKv.sln -c Release && python3 bench/compare/strong.py
"""

import asyncio
import base64
import http.client
import json
import os
import signal
import statistics
import sys
import tempfile
import threading
import time
import types

import compare

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "soak"))
import nodes as node_processes  # noqa: E402

BUCKET, ROUNDS = "strong:bench", 3
OPTIONS = types.SimpleNamespace(root=node_processes.CHECKOUT, seconds=3, warmup=2, deadline=float("inf"))


class Client:
    def __init__(self, port, timeout=5):
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=timeout)

    def post(self, path, **body):
        self.connection.request("POST", path, json.dumps(body).encode(), {"Content-Type": "application/json"})
        response = self.connection.getresponse()
        if response.status != 200:
            raise OSError(response.read())
        return json.load(response)


class AkkaKvClient(Client):
    def run(self, op, **step):
        return self.post("/strong", bucket=BUCKET, steps=[{"op": op, "key": "one", **step}])

    def put(self):
        self.run("put", value="one")

    def acquire(self):
        self.run("acquire", owner="bench", lease="60s")

    def release(self):
        self.run("release", owner="bench")


class EtcdClient(Client):
    NAME, lease, key = base64.b64encode(b"one").decode(), None, None

    def put(self):
        self.post("/v3/kv/put", key=self.NAME, value=self.NAME)

    def acquire(self):
        # As in etcd's own client, one lease serves all acquisitions.
        self.lease = self.lease or self.post("/v3/lease/grant", TTL=600)["ID"]
        self.key = self.post("/v3/lock/lock", name=self.NAME, lease=self.lease)["key"]

    def release(self):
        self.post("/v3/lock/unlock", key=self.key)

    def is_leader(self):
        status = self.post("/v3/maintenance/status")
        return status["leader"] == status["header"]["member_id"]


def leader_of(etcd):
    return next(index for index, port in enumerate(etcd.ports) if EtcdClient(port).is_leader())


def millis_of(call):
    began = time.perf_counter()
    call()
    return 1000 * (time.perf_counter() - began)


def print_keys(ours, etcd):
    print("| 50 connections | AkkaKv ops/s | etcd ops/s | ratio | AkkaKv p50, p99 ms | etcd p50, p99 ms |\n|---|---:|---:|---:|---:|---:|")
    at_one = [compare.System(system.target, [system.endpoints[at]], system.flags) for system, at in ((ours, 0), (etcd, leader_of(etcd)))]
    for title, reads, systems in ("put, all nodes", 0, [ours, etcd]), ("get, all nodes", 1, [ours, etcd]), ("put, one node", 0, at_one):
        workload = compare.Workload(compare.SMALL, "uniform", reads, 50, 1)
        rounds = [[compare.measure(OPTIONS, system, workload) for system in systems] for _ in range(ROUNDS)]
        if any(row["void"] for pair in rounds for row in pair):
            raise SystemExit("a measurement was void")
        left, right = ({name: statistics.median(row[name] for row in rows) for name in ("rate", "p50", "p99")} for rows in zip(*rounds))
        print(f"| {title} | {left['rate']:,.0f} | {right['rate']:,.0f} | {left['rate'] / right['rate']:.2f} | "
              f"{left['p50']:.1f}, {left['p99']:.1f} | {right['p50']:.1f}, {right['p99']:.1f} |", flush=True)


def print_locks(ours, etcd):
    clients = AkkaKvClient(ours.ports[0]), EtcdClient(etcd.ports[leader_of(etcd)])
    calls = [client.acquire for client in clients] + [client.release for client in clients]
    times = [[millis_of(call) for call in calls] for _ in range(3000)][1500:]
    cells = [f"{statistics.median(column):.2f}, {statistics.quantiles(column, n=100)[98]:.2f}" for column in zip(*times)]
    print("\n| one connection | AkkaKv p50, p99 ms | etcd p50, p99 ms |\n|---|---:|---:|")
    print(f"| acquire | {cells[0]} | {cells[1]} |\n| release | {cells[2]} | {cells[3]} |", flush=True)


def longest_gap(kind, system, victim, number):
    """The longest time between two puts at a node that survives. Until the signal, the victim has a client on the same key."""
    acknowledged, end = [], time.monotonic() + 6

    def write(port, times):
        client = kind(port, timeout=0.25)
        while time.monotonic() < end:
            try:
                client.put()
                times.append(time.monotonic())
            except (OSError, http.client.HTTPException):
                client.connection.close()
            time.sleep(0.002)

    writers = [threading.Thread(target=write, args=(system.ports[at], times)) for at, times in ((victim, []), (victim - 1, acknowledged))]
    for writer in writers:
        writer.start()
    time.sleep(1)
    system.processes[victim].send_signal(number)
    for writer in writers:
        writer.join()
    system.processes[victim].send_signal(signal.SIGCONT)
    return 1000 * max(later - earlier for earlier, later in zip(acknowledged, [*acknowledged[1:], end]))


def longest_gap_of_any(ours, nodes, number):
    """Each node is the victim in turn, so one of them is the key's leader."""
    gaps = []
    for victim, node in enumerate(nodes):
        gaps.append(longest_gap(AkkaKvClient, ours, victim, number))
        if node.process.poll() is not None:
            node.start()
            ours.processes[victim] = node.process
            asyncio.run(node.wait_ready())
        # The node has caught up, and has compiled the path of a put, before the next one fails.
        longest_gap(AkkaKvClient, ours, victim, signal.SIGCONT)
    return max(gaps)


def print_gaps(ours, etcd, nodes):
    print("\n| longest time without a put | AkkaKv ms | etcd ms |\n|---|---:|---:|")
    for title, number in ("no fault", signal.SIGCONT), ("a node hangs", signal.SIGSTOP), ("a node is killed", signal.SIGKILL):
        print(f"| {title} | {longest_gap_of_any(ours, nodes, number):,.0f} | {longest_gap(EtcdClient, etcd, leader_of(etcd), number):,.0f} |")


def main(data):
    port, server = compare.free_ports(320), f"{OPTIONS.root}/src/AkkaKv.Server/bin/Release/net11.0/AkkaKv.Server.dll"
    nodes = [node_processes.Node(number, server, data, port) for number in range(3)]
    ours = compare.System("akkakv", [f"http://127.0.0.1:{node.port}" for node in nodes], ["--bucket", BUCKET])
    [etcd] = compare.start_etcd(OPTIONS, "etcd", f"{data}/etcd")
    try:
        for node in nodes:
            node.start()
            ours.processes.append(node.process)
        for node in nodes:
            asyncio.run(node.wait_ready())
        ours.warmup_seconds = 40
        for system in ours, etcd:
            compare.make_ready(OPTIONS, system)
        print_keys(ours, etcd)
        print_locks(ours, etcd)
        print_gaps(ours, etcd, nodes)
    finally:
        ours.stop()
        etcd.stop()


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="akkakv-strong-") as directory:
        main(directory)
