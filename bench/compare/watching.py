#!/usr/bin/env python3
"""Measures the delay of events with 1 and 10,000 watchers, and what a watcher adds to the cost of a write. About two minutes.

    dotnet build src/AkkaKv.Server -c Release
    python3 bench/compare/watching.py

Writers use the first node and watchers the second. A missing event or a loss voids the run. Standard library only.
"""

import asyncio
import http.client
import itertools
import json
import os
import resource
import socket
import statistics
import sys
import time

import compare
from listings import BATCH_KEYS
from servers import ROOT
from transactions import processor_seconds

sys.path.append(f"{ROOT}/bench/soak")
from nodes import three_nodes

WATCHERS = 10_000
WRITES = 300
PAUSE_SECONDS = 0.02
PATIENCE_SECONDS = 60
ROUNDS = 5


def wait_for(stream, text):
    received = b""
    while text not in received:
        if not (piece := stream.recv(65536)) or b'"lost"' in piece or b"HTTP/1.1 4" in piece:
            raise SystemExit(f"The measurement is void: {piece[:300]}")
        received += piece


def watch(node, query):
    stream = socket.create_connection(("127.0.0.1", node.port), timeout=PATIENCE_SECONDS)
    stream.sendall(f"GET /watch/w?wait=1m&{query} HTTP/1.1\r\nHost: h\r\nAccept: text/event-stream\r\n\r\n".encode())
    wait_for(stream, b'"progress"')
    return stream


def put(connection, key):
    connection.request("PUT", f"/kv/w/{key}?lww=true", "v")
    response = connection.getresponse()
    if (text := response.read()) or response.status != 204:
        raise SystemExit(f"The measurement is void: {response.status} {text[:300]}")


def delay(connection, key, streams):
    """Milliseconds from the acknowledgement until the last stream has the event."""
    time.sleep(PAUSE_SECONDS)
    put(connection, key)
    began = time.monotonic()
    for stream in streams:
        wait_for(stream, json.dumps(key).encode())
    return 1000 * (time.monotonic() - began)


def report(name, delays):
    print(f"| {name} | {statistics.median(delays):.1f} | {max(delays):.1f} |", flush=True)


def delays(nodes, connection):
    print("| Watchers | median delay, ms | longest, ms |\n|---|---:|---:|")
    with watch(nodes[1], "key=one") as stream:
        report("1", [delay(connection, "one", [stream]) for _ in range(2 * WRITES)][WRITES:])
    before = nodes[1].resident_kilobytes()
    streams = [watch(nodes[1], f"key=own-{number}") for number in range(WATCHERS)]
    grown = (nodes[1].resident_kilobytes() - before) / WATCHERS
    report(f"{WATCHERS:,}, each of its own key", [delay(connection, f"own-{number}", [streams[number]]) for number in range(WRITES)])
    for number, stream in enumerate(streams):
        stream.close()
        streams[number] = watch(nodes[1], "prefix=all")
    report(f"{WATCHERS:,} of one prefix, until the last has it", [delay(connection, f"all-{number}", streams) for number in range(10)])
    for stream in streams:
        stream.close()
    print(f"\nThe node's resident memory grew by {grown:.0f} KiB for each watcher.")


def write_cost(nodes, connection):
    """Microseconds of the nodes' processors for one write."""
    body = json.dumps([{"bucket": "b", "key": f"key-{number}"} for number in range(BATCH_KEYS)]).encode()
    before, began = sum(processor_seconds(node.process.pid) for node in nodes), time.monotonic()
    for batches in itertools.count(1):
        connection.request("POST", "/batch/delete?timeout=20s", body, {"Content-Type": "application/json"})
        response = connection.getresponse()
        if b'"error"' in (text := response.read()) or response.status != 200:
            raise SystemExit(f"The measurement is void: {response.status} {text[:300]}")
        if time.monotonic() - began > 2:
            return 1e6 * (sum(processor_seconds(node.process.pid) for node in nodes) - before) / (batches * BATCH_KEYS)


async def main():
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    os.environ["AKKAKV__Limits__ConnectionsMax"] = str(WATCHERS * 3 // 2)
    async with three_nodes(ROOT, compare.free_ports(320)) as nodes:
        connection = http.client.HTTPConnection("127.0.0.1", nodes[0].port, timeout=PATIENCE_SECONDS)
        # A log outlives its watchers by minutes, so the two cannot take turns. The first rounds let the runtime compile the paths.
        unwatched = [write_cost(nodes, connection) for _ in range(3 * ROUNDS)][-ROUNDS:]
        with watch(nodes[1], "key=none"):
            watched = [write_cost(nodes, connection) for _ in range(2 * ROUNDS)][-ROUNDS:]
        for name, costs in (("without a watcher", unwatched), ("with one", watched)):
            print(f"A write {name}: {statistics.median(costs):.0f} µs of the nodes' processors ({min(costs):.0f} to {max(costs):.0f}).")
        delays(nodes, connection)


if __name__ == "__main__":
    asyncio.run(main())
