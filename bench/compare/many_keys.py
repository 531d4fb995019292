#!/usr/bin/env python3
"""Measures a batch of 50 reads beside 50 single reads, and the listing and counting of a million keys. About four minutes.

    dotnet build AkkaKv.sln -c Release
    python3 bench/compare/many_keys.py

The cost of a read is the processor time of the three nodes, so the speed of this program does not count. Standard library only.
"""

import argparse
import asyncio
import contextlib
import http.client
import json
import os
import pathlib
import random
import statistics
import sys
import tempfile
import time

import compare

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "soak"))
import nodes as node_processes  # noqa: E402

KEYS_AT_ONCE = 50
BATCH_KEYS_MAX = 128
SECONDS = 3


def body_of(connection):
    response = connection.getresponse()
    body = response.read()
    if response.status != 200 or b'"error"' in body or b'"siblings":[]' in body:
        raise SystemExit(f"The measurement is void: {response.status} {body[:300]}")
    return body


def send_batch(connection, operation, numbers, **more):
    entries = [{"bucket": "b", "key": f"key-{number}", **more} for number in numbers]
    connection.request("POST", f"/batch/{operation}?timeout=20s", json.dumps(entries).encode(), {"Content-Type": "application/json"})


def load(connections, keys):
    starts = range(0, keys, BATCH_KEYS_MAX)
    for first in range(0, len(starts), len(connections)):
        sent = list(zip(connections, starts[first:]))
        for connection, start in sent:
            send_batch(connection, "put", range(start, min(keys, start + BATCH_KEYS_MAX)), value="v" * 100)
        for connection, _ in sent:
            body_of(connection)


def one_by_one(connections, numbers):
    for number in numbers:
        connections[0].request("GET", f"/kv/b/key-{number}")
        body_of(connections[0])


def at_once(connections, numbers):
    for connection, number in zip(connections, numbers):
        connection.request("GET", f"/kv/b/key-{number}")
    for connection in connections:
        body_of(connection)


def batch(connections, numbers):
    send_batch(connections[0], "get", numbers)
    body_of(connections[0])


def processor_seconds(nodes):
    fields = [pathlib.Path(f"/proc/{node.process.pid}/stat").read_text().rpartition(")")[2].split() for node in nodes]
    return sum(int(each[11]) + int(each[12]) for each in fields) / os.sysconf("SC_CLK_TCK")


def measure(nodes, connections, read, keys):
    """The milliseconds of the nodes' processors, and of the clock, for 50 keys."""
    before, began, rounds = processor_seconds(nodes), time.monotonic(), 0
    while time.monotonic() - began < SECONDS:
        read(connections, random.sample(range(keys), KEYS_AT_ONCE))
        rounds += 1
    return 1000 * (processor_seconds(nodes) - before) / rounds, 1000 * (time.monotonic() - began) / rounds


def reads(nodes, connections, keys):
    kinds = {"50 GETs, one after the other": one_by_one, "50 GETs on 50 connections": at_once, "a batch of 50": batch}
    # The first rounds let the runtime compile the paths.
    rounds = [[measure(nodes, connections, read, keys) for read in kinds.values()] for _ in range(9)][4:]
    print("| Reading 50 keys by | processor time of the nodes, ms | times that of a batch (least, most) | wait, ms |\n|---|---:|---:|---:|")
    for at, name in enumerate(kinds):
        ratios = [each[at][0] / each[-1][0] for each in rounds]
        cost, wait = (statistics.median(each[at][figure] for each in rounds) for figure in (0, 1))
        print(f"| {name} | {cost:.2f} | {statistics.median(ratios):.1f} ({min(ratios):.1f}, {max(ratios):.1f}) | {wait:.2f} |")


def pages(connection, target):
    cursor = "0" * 16
    while cursor:
        connection.request("GET", f"{target}cursor={cursor}")
        page = json.loads(body_of(connection))
        cursor = page.get("nextCursor")
        yield page


def listings(connection, keys):
    def names(prefix):
        return sorted(each["key"] for page in pages(connection, f"/keys/b?prefix={prefix}&") for each in page["keys"])

    def timed(name, run, show):
        began = time.monotonic()
        result = run()
        print(f"| {name} | {show(result):,} | {time.monotonic() - began:.1f} |", flush=True)
        return result

    written = sorted(f"key-{number}" for number in range(keys))
    print(f"\n| Of {keys:,} keys | result | seconds |\n|---|---:|---:|")
    results = [
        timed("list all", lambda: names(""), len),
        timed("list those with a prefix", lambda: names("key-123"), len),
        timed("count", lambda: sum(page["counted"] for page in pages(connection, "/keys/b/count?")), int),
    ]
    timed("estimate", lambda: next(pages(connection, "/keys/b/count?"))["estimate"], int)
    if results != [written, [name for name in written if name.startswith("key-123")], keys]:
        raise SystemExit("The measurement is void: a listing or the count is wrong.")


@contextlib.contextmanager
def three_nodes():
    port, program = compare.free_ports(320), f"{node_processes.CHECKOUT}/src/AkkaKv.Server/bin/Release/net10.0/AkkaKv.Server.dll"
    with tempfile.TemporaryDirectory(prefix="akkakv-bench-") as data, contextlib.ExitStack() as stack:
        nodes = [node_processes.Node(number, program, data, port) for number in range(3)]
        stack.callback(node_processes.stop_all, nodes)
        for node in nodes:
            node.start()
        for node in nodes:
            asyncio.run(node.wait_ready())
        yield nodes


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--keys", type=int, default=1_000_000)
    keys = parser.parse_args().keys
    with three_nodes() as nodes:
        connections = [http.client.HTTPConnection("127.0.0.1", nodes[0].port, timeout=60) for _ in range(KEYS_AT_ONCE)]
        print(f"Writing {keys:,} keys of 100 bytes.", file=sys.stderr)
        load(connections[:3], keys)
        reads(nodes, connections, keys)
        listings(connections[0], keys)


if __name__ == "__main__":
    main()
