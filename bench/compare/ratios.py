"""Measures three nodes, and those of an earlier build, in turns with Redis and etcd, and prints Markdown. See run.sh.

Loads have 50 connections and values of 100 bytes. A figure is the median of the rounds. An error or a miss ends the run.
"""

import argparse
import contextlib
import dataclasses
import statistics
import subprocess
import sys
import time
from typing import Any

import compare
from servers import BUILT_SERVER, ROOT, Cluster, print_head, print_row, scratch_directory

OURS = ("resp", "http", "strong", "memory")


@dataclasses.dataclass(frozen=True)
class Load:
    """The system is one of OURS, or one of compare.SYSTEMS."""

    system: str
    reads: float
    flags: tuple[str, ...] = ()
    connections: int = 50
    is_halved: bool = False
    of_base: bool = False

    def on(self, system: str) -> "Load":
        return dataclasses.replace(self, system=system)


@dataclasses.dataclass(frozen=True)
class Row:
    title: str
    load: Load
    other: Load | None = None
    figure: str = "rate"

    def loads(self, of_base: bool) -> list[Load]:
        """Each build has its own rounds of the other system, because the machine's speed changes within minutes."""
        return [dataclasses.replace(load, of_base=of_base) for load in (self.load, self.other) if load]


def beside(title: str, load: Load, system: str) -> Row:
    return Row(f"{title} ÷ {system}", load, load.on(system))


SET, GET = Load("resp", 0), Load("resp", 1)
BOTH = {"SET": SET, "GET": GET}
PIPELINE, ZIPF = ("--pipeline=16",), ("--distribution=zipf",)
YCSB = {"A": Load("resp", 0.5, ZIPF), "B": Load("resp", 0.95, ZIPF), "F": Load("resp", 0.5, (*ZIPF, "--read-before-write"))}
TABLE = {
    "set": [beside(title, load, system) for system in ("redis-waitaof", "redis-always")
            for title, load in (("SET", SET), ("SET, pipeline 16", Load("resp", 0, PIPELINE)))],
    "get": [beside("GET", GET, "redis-single"), beside("GET, pipeline 16", Load("resp", 1, PIPELINE), "redis-single")],
    "http": [beside("HTTP put", SET.on("http"), "etcd"), beside("HTTP get", GET.on("http"), "etcd")],
    "strong": [beside("strong put", SET.on("strong"), "etcd")],
    "commands": [Row(f"{name.upper()} ÷ SET", Load("resp", 0, (f"--write={name}",)), SET) for name in ("incr", "hset")],
    "memory": [beside(f"{name}, one node in memory", load.on("memory"), "redis-single") for name, load in BOTH.items()],
    "ycsb": [beside(f"YCSB {name}", load, "redis-waitaof") for name, load in YCSB.items()],
    "bytes": [Row(f"bytes allocated for a {name}", load, figure="bytes") for name, load in BOTH.items()],
    "http-bytes": [Row(f"bytes allocated for a {name} by HTTP", load.on("http"), figure="bytes") for name, load in BOTH.items()],
    "latency": [
        *(Row(f"{name} at half load, p99 ms", dataclasses.replace(load, is_halved=True), figure="p99") for name, load in BOTH.items()),
        *(Row(f"{name}, one connection, p50 ms", dataclasses.replace(load, connections=1), figure="p50") for name, load in BOTH.items()),
    ],
}
PARTS = [*TABLE, "cache", "embedded", "young"]
# Parts without a column for the base.
OWN_PARTS = ("ycsb", "http-bytes")
# The generator compiles its own code meanwhile.
ROUND_WARMUP_SECONDS = 0.4


def generate(options: argparse.Namespace, system: compare.System, load: Load, seconds: float, warmup: float, preload: bool = False) -> Any:
    return compare.run_load(options, system, load.reads, load.connections, seconds, warmup, preload, compare.Data(options.keys, 100),
                            load.flags)


def checked(report: Any, load: Load) -> Any:
    if report is None or report["isVoid"]:
        raise SystemExit(f"{load} is void: {report and report['voidBecause']}")
    if report["steal"] > 0.1:
        print(f"warning: {report['steal']:.0%} of CPU steal during {load}", file=sys.stderr)
    return report


class Bench:
    """Starts each system when a load first needs it. Idle nodes take processor time too, so it stops them as soon as it can."""

    def __init__(self, options: argparse.Namespace, data: str, stack: contextlib.ExitStack) -> None:
        self.options, self.data, self.stack = options, data, stack
        self.clusters: dict[tuple[bool, bool], Cluster] = {}
        self.systems: dict[tuple[str, bool], compare.System] = {}
        self.figures: dict[tuple[Row, bool], float] = {}
        self.rates: dict[Row, str] = {}
        self.rounds: dict[Load, list[dict[str, float]]] = {}

    def cluster_of(self, load: Load) -> Cluster:
        name = (load.system == "memory", load.of_base)
        if name not in self.clusters:
            server, data = self.options.base if load.of_base else self.options.server, f"{self.data}/nodes-{len(self.clusters)}"
            cluster = Cluster(server, data, 1, ["--Store:Kind=memory"]) if load.system == "memory" else Cluster(server, data)
            self.clusters[name] = self.stack.enter_context(cluster)
        return self.clusters[name]

    def start(self, load: Load) -> compare.System:
        if load.system in OURS:
            cluster = self.cluster_of(load)
            strong = compare.System("akkakv", cluster.http.endpoints, ["--bucket=strong:bench"])
            return {"http": cluster.http, "strong": strong}.get(load.system, cluster.resp)
        start: Any = compare.SYSTEMS[load.system][0]
        system: compare.System = start(self.options, load.system, f"{self.data}/{load.system}-{load.of_base:d}")[0]
        self.stack.callback(system.stop)
        return system

    def system_of(self, load: Load) -> compare.System:
        name = (load.system, load.of_base)
        if name not in self.systems:
            # The first protocol of a cluster also warms up what all share.
            known = len(self.clusters)
            system = self.systems[name] = self.start(load)
            share = 1 if len(self.clusters) > known and load.system != "memory" else 0.5 if load.system in OURS else 0.01
            checked(generate(self.options, system, Load(load.system, 0.5), 0.2, round(share * self.options.warmup, 2), preload=True), load)
            if share == 1:
                # The nodes place their shards when they have no clients.
                time.sleep(self.options.warmup / 3)
        return self.systems[name]

    def measure(self, load: Load) -> dict[str, float]:
        system = self.system_of(load)
        if load.is_halved:
            # Both builds get the same rate: half of what the base reaches.
            full = dataclasses.replace(load, is_halved=False, of_base=self.options.base is not None)
            if full not in self.rounds:
                self.measure_all([full])
            load = dataclasses.replace(load, flags=(f"--rate={round(self.median(full, 'rate') / 2)}",))
        report = checked(generate(self.options, system, load, self.options.seconds, ROUND_WARMUP_SECONDS), load)
        latency = report["reads" if load.reads else "writes"]
        return {"rate": report["operationsPerSecond"], "p50": latency["p50"] / 1000, "p99": latency["p99"] / 1000}

    def allocated(self, load: Load) -> float:
        """The warm-up is a run of its own, so that nearly all operations are counted. It includes connections and idle work."""
        system, cluster, name = self.system_of(load), self.cluster_of(load), "akkakv_allocated_bytes"
        generate(self.options, system, load, 2 * self.options.seconds, 0.001)
        before = cluster.info(name)
        report = checked(generate(self.options, system, load, 2 * self.options.seconds, 0.001), load)
        return (cluster.info(name) - before) / int(report["reads"]["count"] + report["writes"]["count"])

    def measure_all(self, loads: list[Load]) -> None:
        for load in loads:
            # The runtime compiles the path of each command while it is in use. The part "young" measures that time.
            if load.system in OURS and load not in self.rounds and load.connections > 1 and not load.is_halved:
                generate(self.options, self.system_of(load), load, round(self.options.warmup / 4, 2), 0.001)
            self.system_of(load)
        self.rounds.update({load: [] for load in loads})
        for load in loads * self.options.rounds:
            self.rounds[load].append(self.measure(load))

    def median(self, load: Load, figure: str) -> float:
        return self.allocated(load) if figure == "bytes" else statistics.median(each[figure] for each in self.rounds[load])

    def take(self, rows: list[Row], *builds: bool) -> None:
        for row in rows:
            if row.figure != "bytes":
                self.measure_all([load for of_base in builds for load in row.loads(of_base)])
            for of_base in builds:
                load, *others = row.loads(of_base)
                figure = self.figures[row, of_base] = self.median(load, row.figure) / (self.median(others[0], "rate") if others else 1)
                if others and not of_base:
                    self.rates[row] = f"{self.median(load, 'rate'):,.0f} ÷ {self.median(others[0], 'rate'):,.0f}"
                print(f"{row.title}, {'base' if of_base else 'this build'}: {figure:.2f}", file=sys.stderr)

    def stop(self, of_base: bool, *names: str) -> None:
        for (is_memory, is_base), cluster in self.clusters.items():
            if is_base == of_base and ("memory" if is_memory else "resp") in names:
                cluster.resp.stop()
        for name in names:
            if system := self.systems.pop((name, of_base), None):
                system.stop()

    def run(self, parts: list[str]) -> None:
        """First the base, then the latencies of both builds in turns, then this build."""
        def rows_of(*names: str) -> list[Row]:
            return [row for name in names if name in parts for row in TABLE[name]]

        alone = [name for name in TABLE if name not in ("latency", "memory")]
        builds = (False, True) if self.options.base else (False,)
        self.take(rows_of("memory"), *builds)
        for of_base in builds:
            self.stop(of_base, "memory")
        self.rounds.clear()
        if self.options.base:
            self.take(rows_of(*(name for name in alone if name not in OWN_PARTS)), True)
            self.stop(True, *compare.SYSTEMS)
        self.take(rows_of("latency"), *builds)
        self.stop(True, "resp")
        self.rounds.clear()
        self.take(rows_of(*alone), False)

    def print(self, row: Row) -> None:
        base: list[str | float] = [self.figures.get((row, True), "")] if self.options.base else []
        print_row(row.title, self.figures[row, False], *base, self.rates.get(row, ""))


def print_young(options: argparse.Namespace, data: str) -> None:
    """Half reads and half writes, from the moment at which the nodes serve."""
    print_head("server", "start, s", "at 10 s, ops/s", f"at {options.mature:g} s, ops/s", "ratio")
    load = Load("resp", 0.5)
    for number, server in enumerate([options.server, *options.also]):
        began = time.monotonic()
        with Cluster(server, f"{data}/young-{number}") as cluster:
            started = time.monotonic()
            generate(options, cluster.resp, load, 0.2, 0.001, preload=True)
            rates = []
            for age, seconds in (10, 2), (options.mature, 4):
                warmup = round(max(0.1, started + age - seconds - 0.3 - time.monotonic()), 2)
                rates.append(checked(generate(options, cluster.resp, load, seconds, warmup), load)["operationsPerSecond"])
            print_row(server.removeprefix(f"{ROOT}/"), started - began, *rates, rates[0] / rates[1])


def run_program(name: str, *arguments: object) -> None:
    print(flush=True)
    project = f"AkkaKv.{name}.Benchmarks"
    program = f"{ROOT}/bench/{project}/bin/Release/net11.0/{project}.dll"
    subprocess.run(["dotnet", program, *map(str, arguments)], check=True, timeout=600)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--parts", nargs="+", choices=PARTS, default=PARTS)
    parser.add_argument("--server", default=BUILT_SERVER, help="an AkkaKv.Server.dll, or an installed akkakv-server")
    parser.add_argument("--base", help="the server of an earlier build, for a second column")
    parser.add_argument("--also", nargs="+", default=[], help="young: further servers, such as a published and an installed one")
    parser.add_argument("--mature", type=float, default=30, help="young: the age in seconds at which a node has its full speed")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=1, help="of a round")
    parser.add_argument("--warmup", type=float, default=12, help="seconds for a new cluster")
    parser.add_argument("--keys", type=int, default=10_000)
    options = parser.parse_args(namespace=argparse.Namespace(root=ROOT))
    rows = [row for part in options.parts for row in TABLE.get(part, [])]
    others = sorted({row.other.system for row in rows if row.other and row.other.system not in OURS})
    for lack in filter(None, map(compare.lack_of, others)):
        parser.error(f"{lack}. Or choose other --parts")
    with scratch_directory() as data:
        with contextlib.ExitStack() as stack:
            bench = Bench(options, data, stack)
            bench.run(options.parts)
        if rows:
            print(f"{options.rounds} rounds of {options.seconds:g} s; a sync takes {compare.fdatasync_micros(data):.0f} µs.")
            print(compare.versions_of(others))
            print_head("", "this build", *(["base"] if options.base else []), "operations a second")
        for row in rows:
            bench.print(row)
        if "cache" in options.parts:
            run_program("Extensions", options.seconds / 2, "cache")
        if "embedded" in options.parts:
            run_program("AkkaNet", "--seconds", options.seconds, "--rounds", options.rounds, "--log", f"{data}/embedded")
        if "young" in options.parts:
            print_young(options, data)


if __name__ == "__main__":
    main()
