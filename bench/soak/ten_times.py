#!/usr/bin/env python3
"""Measures a restart, a repair, a backup, a join and a restore of three nodes, with 1,000,000 keys and with ten times as many.

    dotnet build AkkaKv.sln -c Release
    python3 bench/soak/ten_times.py

Keys have names of 36 bytes, and values of 100. TMPDIR must hold two clusters and a backup.
Exit code 1: ten times the keys took more than twelve times as long for a task, a key takes more than 100 bytes of memory, or keys are
missing. Memory is judged by the node's own figure for its index, and by the resident bytes that each further key adds after a restart.
"""

import argparse
import asyncio
import concurrent.futures
import contextlib
import dataclasses
import json
import os
import random
import shutil
import signal
import statistics
import subprocess
import tempfile
import time
import uuid
from collections.abc import Iterator

import dead_keys
import nodes

CLI = f"{nodes.CHECKOUT}/src/AkkaKv.Cli/bin/Release/net11.0/akkakv.dll"
FACTOR, TIME_FACTOR_MAX, KEY_BYTES_MAX = 10, 12, 100
PIPELINE, WRITERS, ATTEMPTS_MAX, SAMPLED_KEYS = 250, 6, 20, 1000
TASK_SECONDS_MAX = 7200


@dataclasses.dataclass
class Result:
    keys: int
    seconds: dict[str, float] = dataclasses.field(default_factory=dict)
    index_bytes: float = 0
    resident_bytes: float = 0

    @contextlib.contextmanager
    def timing(self, task: str) -> Iterator[None]:
        began = time.monotonic()
        yield
        self.seconds[task] = time.monotonic() - began
        print(f"{self.keys:,} keys: {task} {self.seconds[task]:.1f} s", flush=True)


def key_of(number: int) -> str:
    return str(uuid.uuid3(uuid.NAMESPACE_OID, str(number)))


def value_of(number: int) -> str:
    return f"{number:0100}"


def write(node: nodes.Node, starts: range) -> None:
    client = dead_keys.Redis(node)
    for start in starts:
        commands = [f"SET {key_of(number)} {value_of(number)}" for number in range(start, min(start + PIPELINE, starts.stop))]
        for attempt in range(ATTEMPTS_MAX):
            replies = client.run(*commands)
            if not (commands := [command for command, reply in zip(commands, replies, strict=True) if reply != "+OK"]):
                break
            time.sleep(0.1 * attempt)
        else:
            raise SystemExit(f"{node.name} keeps refusing writes: {set(map(str, replies))}")


def fill(cluster: list[nodes.Node], keys: int) -> None:
    with concurrent.futures.ThreadPoolExecutor(WRITERS) as threads:
        shares = [range(at * PIPELINE, keys, WRITERS * PIPELINE) for at in range(WRITERS)]
        list(threads.map(write, cluster * WRITERS, shares))


def require_keys(node: nodes.Node, keys: int, when: str) -> None:
    client, sampled = dead_keys.Redis(node), random.sample(range(keys), min(keys, SAMPLED_KEYS))
    wrong = [key_of(number) for number in sampled if client.run(f"GET {key_of(number)}") != [value_of(number)]]
    if (count := client.run("DBSIZE")[0]) != f":{keys}" or wrong:
        raise SystemExit(f"After {when}, DBSIZE gives {count} instead of {keys}, and these keys are wrong: {wrong[:10]}")


class Measurement:
    def __init__(self, options: argparse.Namespace, data: str) -> None:
        self.options, self.data = options, data

    def command(self, *arguments: str) -> str:
        line = ["dotnet", self.options.cli, *arguments, "--endpoint", f"http://127.0.0.1:{self.options.port}"]
        done = subprocess.run(line, capture_output=True, text=True, timeout=TASK_SECONDS_MAX)
        if done.returncode != 0:
            raise SystemExit(f"akkakv {' '.join(arguments)} ended with exit code {done.returncode}: {done.stderr[-1000:]}")
        return done.stdout

    def node(self, number: int, members: int, data: str) -> nodes.Node:
        node = nodes.Node(number, self.options.server, data, self.options.port, ("127.0.0.1",) * members)
        node.command.append(f"--Node:RedisListen={node.host}:{node.port + dead_keys.REDIS_OFFSET}")
        return node

    @contextlib.contextmanager
    def new_cluster(self, name: str) -> Iterator[list[nodes.Node]]:
        os.mkdir(data := f"{self.data}/{name}")
        cluster = [self.node(number, 3, data) for number in range(3)]
        try:
            for node in cluster:
                node.start()
            for node in cluster:
                asyncio.run(node.wait_ready())
            self.settle()
            yield cluster
        finally:
            nodes.stop_all(cluster)

    def settle(self) -> None:
        self.command("cluster", "upgrade-check", "--wait")

    def restart(self, cluster: list[nodes.Node], result: Result) -> None:
        """Each node in turn, from its start until it is ready; the results are the medians."""
        seconds, resident = [], []
        for node in cluster:
            asyncio.run(node.end(signal.SIGTERM))
            with result.timing("restart"):
                node.start()
                asyncio.run(node.wait_ready())
            seconds.append(result.seconds["restart"])
            self.settle()
            resident.append(1024 * node.resident_kilobytes())
        result.seconds["restart"], result.resident_bytes = statistics.median(seconds), statistics.median(resident)

    def join(self, cluster: list[nodes.Node], result: Result) -> None:
        joiner = self.node(3, 4, os.path.dirname(cluster[0].directory))
        joiner.command = [part for part in joiner.command if not part.startswith("--member=") or f"={joiner.name}," in part]
        joiner.command += ["--join", f"http://127.0.0.1:{self.options.port}"]
        cluster.append(joiner)
        joiner.start()
        until = time.monotonic() + nodes.READY_SECONDS
        while not json.loads(self.command("cluster", "status", "-o", "json"))["staged"]:
            if time.monotonic() > until:
                raise SystemExit(f"{joiner.name} has not staged its join; see {joiner.log}")
        with result.timing("join"):
            self.command("cluster", "commit", "--wait")
        require_keys(joiner, result.keys, "the join")

    def run(self, keys: int) -> Result:
        result, backups = Result(keys), f"{self.data}/backups"
        with self.new_cluster("original") as cluster:
            fill(cluster, keys)
            self.settle()
            result.index_bytes = max(int(node.store_facts()["indexBytes"]) for node in cluster)
            self.restart(cluster, result)
            with result.timing("repair"):
                self.command("repair")
            with result.timing("backup"):
                self.command("backup", "create", "--to", backups)
            self.join(cluster, result)
        with self.new_cluster("restored") as cluster:
            with result.timing("restore"):
                self.command("restore", backups)
            require_keys(cluster[0], keys, "the restore")
        return result


def compare(small: Result, large: Result) -> list[str]:
    """Prints the table, and returns the missed goals."""
    missed = []
    print(f"\n| | {small.keys:,} keys | {large.keys:,} keys | Times |\n|---|---:|---:|---:|")
    for task, seconds in small.seconds.items():
        ratio = large.seconds[task] / seconds
        print(f"| {task} | {seconds:.1f} s | {large.seconds[task]:.1f} s | {ratio:.1f} |")
        missed += [f"The {task} took {ratio:.1f} times as long."] if ratio > TIME_FACTOR_MAX else []
    print(f"| resident memory | {small.resident_bytes / 1e6:.0f} MB | {large.resident_bytes / 1e6:.0f} MB | |\n")
    for name, size in {
        "in the index": large.index_bytes / large.keys,
        "of resident memory": (large.resident_bytes - small.resident_bytes) / (large.keys - small.keys),
    }.items():
        print(text := f"A key takes {size:.0f} bytes {name}.")
        missed += [text] if size > KEY_BYTES_MAX else []
    return missed


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--keys", type=int, default=1_000_000, help="the smaller size")
    parser.add_argument("--port", type=int, default=21000, help="the first HTTP port")
    parser.add_argument("--server", default=dead_keys.SERVER)
    parser.add_argument("--cli", default=CLI)
    options, results = parser.parse_args(), []
    for keys in (options.keys, FACTOR * options.keys):
        data = tempfile.mkdtemp(prefix="akkakv-ten-times-")
        print(f"The data and logs of a failed run stay in {data}.", flush=True)
        results.append(Measurement(options, data).run(keys))
        shutil.rmtree(data)
    if missed := compare(*results):
        raise SystemExit("\n".join(["Missed:", *missed]))
    print("Passed.")


if __name__ == "__main__":
    main()
