#!/usr/bin/env python3
"""Measures listings and DBSIZE beside few and many keys, and a restore, on three nodes. Optionally beside another build.

    dotnet build AkkaKv.sln -c Release
    python3 bench/compare/listings.py --before OLD/AkkaKv.Server.dll OLD/akkakv.dll
"""

import argparse
import http.client
import itertools
import json
import os
import statistics
import subprocess
import time
from collections.abc import Callable
from typing import NamedTuple

import servers

BUILT_CLI = f"{servers.ROOT}/src/AkkaKv.Cli/bin/Release/net10.0/akkakv.dll"
BUCKET = "db0"
FEW = 10
BATCH_KEYS = 128
ROUNDS = 3
SECONDS = 3


class Build(NamedTuple):
    name: str
    server: str
    cli: str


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


def run_cli(build: Build, cluster: servers.Cluster, *arguments: str) -> tuple[float, float]:
    """Returns its seconds, and the peak of its resident memory in MiB."""
    began, command = time.perf_counter(), ["dotnet", build.cli, *arguments, *(f"--endpoint={url}" for url in cluster.http.endpoints)]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        _, status, usage = os.wait4(process.pid, 0)
    if status != 0:
        raise subprocess.CalledProcessError(os.waitstatus_to_exitcode(status), command)
    return time.perf_counter() - began, usage.ru_maxrss / 1024


def restore(build: Build, data: str, backup: str, keys: int) -> tuple[float, float]:
    with servers.Cluster(build.server, data) as cluster:
        cost = run_cli(build, cluster, "restore", backup)
        if listed(cluster, "/keys/saved?prefix=key-77") != sum(str(number).startswith("77") for number in range(keys)):
            raise SystemExit("The measurement is void: keys are missing.")
        return cost


def restores(builds: list[Build], data: str, keys: int, rounds: int) -> None:
    """The oldest build makes the backup, which all can read."""
    with servers.Cluster(builds[-1].server, f"{data}/saved") as cluster:
        fill(cluster, "saved", "key-", range(keys))
        run_cli(builds[-1], cluster, "backup", "create", "--to", f"{data}/backup")
    times = [[restore(build, f"{data}/{build.name}-{turn}", f"{data}/backup", keys) for build in builds] for turn in range(rounds)]
    servers.print_head("Build", f"restore of {keys:,} keys, s", "memory of the command, MiB")
    for at, build in enumerate(builds):
        servers.print_row(build.name, *(statistics.median(each[at][figure] for each in times) for figure in range(2)))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--before", nargs=2, metavar=("SERVER", "CLI"), help="another build")
    parser.add_argument("--keys", type=int, nargs="*", default=[100_000, 1_000_000], help="the sizes of the listings, ascending")
    parser.add_argument("--before-sizes", type=int, help="measure the other build only at the first so many sizes")
    parser.add_argument("--restored-keys", type=int, default=500_000, help="0 leaves the restore out")
    parser.add_argument("--rounds", type=int, default=ROUNDS, help="of the restore")
    options = parser.parse_args()
    builds = [Build("this", servers.BUILT_SERVER, BUILT_CLI), *([Build("before", *options.before)] if options.before else [])]
    with servers.scratch_directory() as data:
        if options.keys:
            servers.print_head("Build", "keys", "ten keys by prefix, ms", "a bucket of ten keys, ms", "DBSIZE, ms")
            for build in builds:
                listings(build, data, options.keys if build == builds[0] else options.keys[:options.before_sizes])
        if options.restored_keys:
            restores(builds, data, options.restored_keys, options.rounds)


if __name__ == "__main__":
    main()
