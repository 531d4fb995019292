#!/usr/bin/env python3
"""Measures each command that walks the whole store, beside writing the same keys through redis-cli --pipe. Build the solution first.

The seed draws the names and the values. Each command that writes gets three new nodes, as the pipe does. The worst ratio comes first.
"""

import argparse
import contextlib
import os
import random
import subprocess
import time
from collections.abc import Iterator
from typing import NamedTuple

import compare
import listings
from servers import BUILT_SERVER, ROOT, Cluster, Redis, print_head, print_row, scratch_directory
from transactions import encode

BUILT_CLI = f"{ROOT}/src/AkkaKv.Cli/bin/Release/net11.0/akkakv.dll"
READERS = ["export", "export-rdb", "backup", "repair"]
WRITERS = ["import", "import-rdb", "restore", "migrate"]
IDLE_SECONDS = 1


class Cost(NamedTuple):
    seconds: float
    mebibytes: float


def run(command: list[str], source: str = os.devnull) -> Cost:
    """The memory is the peak of the command's own process."""
    began = time.perf_counter()
    with open(source, "rb") as given, subprocess.Popen(command, stdin=given, stdout=subprocess.DEVNULL) as process:
        _, status, usage = os.wait4(process.pid, 0)
    if status != 0:
        raise SystemExit(f"The measurement is void: {' '.join(command[:4])} has failed.")
    return Cost(time.perf_counter() - began, usage.ru_maxrss / 1024)


class Walks:
    def __init__(self, data: str, options: argparse.Namespace) -> None:
        self.data, self.options = data, options
        draw = random.Random(options.seed)
        with open(f"{data}/commands", "wb") as file:
            for number in range(options.keys):
                file.write(encode([["set", f"{draw.randbytes(4).hex()}:{number}", draw.randbytes(options.value_bytes // 2).hex()]]))

    def pipe(self, port: int) -> Cost:
        return run(["redis-cli", "-p", str(port), "--pipe"], f"{self.data}/commands")

    def command(self, cluster: Cluster, name: str, redis_port: int = 0) -> Cost:
        arguments = {
            "export": ["export", f"{self.data}/export.jsonl"],
            "export-rdb": ["export", f"{self.data}/export.rdb"],
            "backup": ["backup", "create", "--to", f"{self.data}/backups"],
            "repair": ["repair"],
            "import": ["import", f"{self.data}/export.jsonl"],
            "import-rdb": ["import", f"{self.data}/export.rdb"],
            "restore": ["restore", f"{self.data}/backups"],
            "migrate": ["migrate", f"redis://127.0.0.1:{redis_port}", f"--until-idle={IDLE_SECONDS}s"],
        }[name]
        return run(["dotnet", self.options.cli, *arguments, *(f"--endpoint={url}" for url in cluster.http.endpoints)])

    @contextlib.contextmanager
    def cluster_for(self, name: str) -> Iterator[Cluster]:
        """New nodes, which must have all keys at the end."""
        with Cluster(self.options.server, f"{self.data}/{name}") as cluster:
            with Redis(cluster.resp.ports[0]) as client:
                client("DEL", *client("KEYS", "*"))
            yield cluster
            if listings.dbsize(cluster) < self.options.keys:
                raise SystemExit(f"The measurement is void: keys are missing after {name}.")

    @contextlib.contextmanager
    def filled_redis(self) -> Iterator[int]:
        redis = compare.start_redis(self.options, "redis-single", f"{self.data}/redis")[0]
        try:
            while subprocess.run(["redis-cli", "-p", str(redis.ports[0]), "ping"], capture_output=True, check=False).returncode:
                time.sleep(0.1)
            self.pipe(redis.ports[0])
            with Redis(redis.ports[0]) as client:
                if client("DBSIZE") != self.options.keys:
                    raise SystemExit("The measurement is void: Redis lacks keys.")
            yield redis.ports[0]
        finally:
            redis.stop()

    def measure(self, chosen: list[str]) -> dict[str, Cost]:
        """An import or a restore reads what the command before it has written, so that one runs too."""
        sources = {"import": "export", "import-rdb": "export-rdb", "restore": "backup"}
        with self.cluster_for("pipe") as cluster:
            costs = {"pipe": self.pipe(cluster.resp.ports[0])}
            costs |= {name: self.command(cluster, name) for name in READERS if name in chosen or name in map(sources.get, chosen)}
        for name in (name for name in WRITERS if name in chosen):
            with self.filled_redis() if name == "migrate" else contextlib.nullcontext(0) as port, self.cluster_for(name) as cluster:
                costs[name] = self.command(cluster, name, port)
        return costs


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("only", nargs="*", default=READERS + WRITERS, help=f"some of {', '.join(READERS + WRITERS)}; default: all")
    parser.add_argument("--server", default=BUILT_SERVER)
    parser.add_argument("--cli", default=BUILT_CLI)
    parser.add_argument("--seed", type=int, default=random.randrange(10**6))
    parser.add_argument("--keys", type=int, default=300_000)
    parser.add_argument("--value-bytes", type=int, default=100)
    options = parser.parse_args()
    print(f"Seed: {options.seed}", flush=True)
    with scratch_directory() as data:
        costs = Walks(data, options).measure(options.only)
    print_head(f"Command, on {options.keys:,} keys", "time ÷ pipe", "s", "MiB of the command")
    for name, cost in sorted(costs.items(), key=lambda row: -row[1].seconds):
        print_row(name, cost.seconds / costs["pipe"].seconds, *cost)


if __name__ == "__main__":
    main()
