#!/usr/bin/env python3
"""Measures one addition to a set of 10, 1,000 and 10,000 members, beside a plain write. About half a minute.

    dotnet build src/AkkaKv.Server -c Release
    python3 bench/compare/structures.py

The bytes on the network are those of the loopback interface, so nothing else may use it. Standard library only.
"""

import http.client
import json
import pathlib
import statistics
import time

import many_keys

SECONDS = 1.5
ROUNDS = 5
MEMBER = "member-{:05}"


def send(connection, method, target, body):
    connection.request(method, target, body, {"Content-Type": "application/json"})
    response = connection.getresponse()
    if (text := response.read()) and response.status != 200:
        raise SystemExit(f"The measurement is void: {response.status} {text[:300]}")


def include(connection, size, numbers):
    send(connection, "POST", f"/kv/b/set-{size}?w=3", json.dumps([{"op": "include", "path": "", "values": [*map(MEMBER.format, numbers)]}]))


def loopback_bytes():
    return int(pathlib.Path("/sys/class/net/lo/statistics/tx_bytes").read_text())


def measure(nodes, write):
    """Milliseconds of the nodes' processors and of the clock, bytes on the network, and bytes in one node's log, for one write."""
    before, began, sent, count = many_keys.processor_seconds(nodes), time.monotonic(), loopback_bytes(), 0
    while time.monotonic() - began < SECONDS:
        write()
        count += 1
    figures = [1000 * (many_keys.processor_seconds(nodes) - before), 1000 * (time.monotonic() - began), loopback_bytes() - sent]
    logged = int(nodes[0].store_facts()["logBytes"])
    write()
    return [*(figure / count for figure in figures), int(nodes[0].store_facts()["logBytes"]) - logged]


def main():
    with many_keys.three_nodes() as nodes:
        connection = http.client.HTTPConnection("127.0.0.1", nodes[0].port, timeout=60)
        writes = {"a plain PUT of 12 bytes": lambda: send(connection, "PUT", "/kv/b/plain?w=3&lww=true", MEMBER.format(0))}
        for size in (10, 1_000, 10_000):
            include(connection, size, range(size))
            # A member that is there gets a new dot, so the set keeps its size.
            writes[f"an addition to {size:,} members"] = lambda size=size: include(connection, size, [0])
        rounds = [[measure(nodes, write) for write in writes.values()] for _ in range(ROUNDS)]
        print("| | processor time of the nodes, ms | wait, ms | bytes on the network | bytes in each log |\n|---|---:|---:|---:|---:|")
        for at, name in enumerate(writes):
            cost, wait, sent, logged = (statistics.median(each[at][figure] for each in rounds) for figure in range(4))
            print(f"| {name} | {cost:.2f} | {wait:.2f} | {sent:,.0f} | {logged:,.0f} |")


if __name__ == "__main__":
    main()
