#!/usr/bin/env python3
"""Measures listings and DBSIZE beside few and many keys, on three nodes. Optionally beside another build.

    dotnet build AkkaKv.sln -c Release
    python3 bench/compare/listings.py --before OLD/AkkaKv.Server.dll
"""

import argparse
import http.client
import itertools
import json
import statistics
import time
from collections.abc import Callable
from typing import NamedTuple

import servers

BUCKET = "db0"
FEW = 10
BATCH_KEYS = 128
ROUNDS = 3
SECONDS = 3


class Build(NamedTuple):
    name: str
    server: str


def fill(cluster: servers.Cluster, bucket: str, prefix: str, numbers: range) -> None:
    """With W = 3, so that the replicas agree afterwards."""
    connections = [http.client.HTTPConnection("127.0.0.1", port, timeout=60) for port in cluster.http.ports * 2]
    batches = (numbers[start:start + BATCH_KEYS] for start in range(0, len(numbers), BATCH_KEYS))
    while sent := list(zip(connections, batches, strict=False)):
        for connection, batch in sent:
            body = json.dumps([{"bucket": bucket, "key": f"{prefix}{number}", "value": "v" * 100} for number in batch])
            connection.request("POST", "/batch/put?w=3&timeout=30s", body.encode(), {"Content-Type": "application/json"})
        for connection, _ in sent:
            response = connection.getresponse()
            if b'"error"' in (text := response.read()) or response.status != 200:
                raise SystemExit(f"The measurement is void: {text[:300]!r}")


def listed(cluster: servers.Cluster, target: str) -> int:
    connection, cursor, keys = http.client.HTTPConnection("127.0.0.1", cluster.http.ports[0], timeout=60), "", 0
    while True:
        connection.request("GET", target + cursor)
        page = json.load(connection.getresponse())
        keys += len(page["keys"])
        if "nextCursor" not in page:
            return keys
        cursor = f"&cursor={page['nextCursor']}"


def dbsize(cluster: servers.Cluster) -> int:
    with servers.Redis(cluster.resp.ports[0]) as redis:
        return int(redis("DBSIZE"))


def millis(count: Callable[[], int], expected: int) -> float:
    """The median of the later half of the calls, but at least of three. The runtime compiles the path during the first ones."""
    times: list[float] = []
    while len(times) < ROUNDS or sum(times) < SECONDS:
        began, found = time.perf_counter(), count()
        times.append(time.perf_counter() - began)
        if found != expected:
            raise SystemExit(f"The measurement is void: {found} keys instead of {expected}.")
    return 1000 * statistics.median(times[-max(ROUNDS, len(times) // 2):])


def listings(build: Build, data: str, sizes: list[int]) -> None:
    with servers.Cluster(build.server, f"{data}/{build.name}") as cluster:
        fill(cluster, BUCKET, "few-", range(FEW))
        fill(cluster, "small", "few-", range(FEW))
        others = dbsize(cluster)
        for before, keys in itertools.pairwise([0, *sizes]):
            fill(cluster, BUCKET, "key-", range(before, keys))
            servers.print_row(
                build.name, keys,
                millis(lambda: listed(cluster, f"/keys/{BUCKET}?prefix=few-"), FEW),
                millis(lambda: listed(cluster, "/keys/small?"), FEW),
                millis(lambda: dbsize(cluster), others + keys))
    if build.server == servers.BUILT_SERVER:
        with cluster:
            began, found = time.perf_counter(), dbsize(cluster)
            servers.print_row("this, first after a restart", found - others, "", "", 1000 * (time.perf_counter() - began))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--before", metavar="SERVER", help="another build")
    parser.add_argument("--keys", type=int, nargs="+", default=[100_000, 1_000_000], help="the sizes of the listings, ascending")
    parser.add_argument("--before-sizes", type=int, help="measure the other build only at the first so many sizes")
    options = parser.parse_args()
    builds = [Build("this", servers.BUILT_SERVER), *([Build("before", options.before)] if options.before else [])]
    with servers.scratch_directory() as data:
        servers.print_head("Build", "keys", "ten keys by prefix, ms", "a bucket of ten keys, ms", "DBSIZE, ms")
        for build in builds:
            listings(build, data, options.keys if build == builds[0] else options.keys[:options.before_sizes])


if __name__ == "__main__":
    main()
