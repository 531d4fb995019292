"""Measures large collections beside small ones, and prints Markdown. It needs Linux and redis-benchmark.

    dotnet build src/AkkaKv.Server -c Release && python3 bench/compare/large_values.py

Times are medians from one connection, and the sizes take turns. An error or a wrong reply ends the run.
"""

import argparse
import concurrent.futures
import contextlib
import csv
import http.client
import json
import os
import pathlib
import random
import statistics
import subprocess
import time
from collections.abc import Callable, Iterator
from typing import Any

from servers import BUILT_SERVER, Cluster, Redis, print_head, print_row, scratch_directory

PARTS = ["operations", "neighbours", "queue", "benchmark", "cold", "heap"]
KINDS = ["hash", "set", "sorted", "list", "document"]
SMALL, MEDIUM, CHUNK = 10, 5000, 1000
# As redis-benchmark replaces __rand_int__.
NAME = "m{:012}".format


def send(web: http.client.HTTPConnection, method: str, target: str, body: object = None) -> Any:
    web.request(method, target, None if body is None else json.dumps(body).encode(), {"Content-Type": "application/json"})
    response = web.getresponse()
    if response.status != 200:
        raise SystemExit(f"{method} {target}: {response.status} {response.read()[:300]!r}")
    return json.load(response)


@contextlib.contextmanager
def connect(cluster: Cluster) -> Iterator[tuple[Redis, http.client.HTTPConnection]]:
    web = http.client.HTTPConnection("127.0.0.1", cluster.http.ports[0], timeout=60)
    with Redis(cluster.resp.ports[0]) as redis, contextlib.closing(web):
        yield redis, web


def require(holds: bool, what: str) -> None:
    if not holds:
        raise SystemExit(f"The measurement is void: {what} is wrong.")


def millis_of(call: Callable[..., object], *arguments: object) -> float:
    began = time.perf_counter()
    require(call(*arguments) is not None, f"the reply to {arguments}")
    return 1000 * (time.perf_counter() - began)


def fill(cluster: Cluster, kind: str, size: int) -> None:
    key = f"{kind}-{size}"
    with connect(cluster) as (redis, web):
        for first in range(0, size, CHUNK):
            names = {NAME(number): number for number in range(first, min(size, first + CHUNK))}
            if kind == "document":
                send(web, "POST", f"/kv/db0/{key}", [{"op": "merge", "path": "", "value": names}])
            elif kind == "hash":
                redis("HSET", key, *(part for name in names for part in (name, "value")))
            elif kind == "sorted":
                redis("ZADD", key, *(part for name, score in names.items() for part in (score, name)))
            else:
                redis("SADD" if kind == "set" else "RPUSH", key, *names)
        require(send(web, "GET", f"/kv/db0/{key}?limit=0")["count"] == size, f"the size of {key}")


def operate(redis: Redis, web: http.client.HTTPConnection, size: int) -> dict[str, float]:
    """Runs each operation once, on a random element. The collections keep their sizes."""
    def any_name() -> str:
        return NAME(random.randrange(size))

    added = f"{any_name()[:-1]}x"
    times = {
        "HGET": millis_of(redis, "HGET", f"hash-{size}", any_name()),
        "HSET": millis_of(redis, "HSET", f"hash-{size}", any_name(), added),
        "SADD": millis_of(redis, "SADD", f"set-{size}", added),
        "ZRANK": millis_of(redis, "ZRANK", f"sorted-{size}", any_name()),
        "ZINCRBY": millis_of(redis, "ZINCRBY", f"sorted-{size}", 1, any_name()),
        "RPUSH": millis_of(redis, "RPUSH", f"list-{size}", added),
        "LPOP": millis_of(redis, "LPOP", f"list-{size}"),
        "patch": millis_of(send, web, "PATCH", f"/kv/db0/document-{size}", [{"op": "replace", "path": f"/{any_name()}", "value": added}]),
    }
    require(redis("SREM", f"set-{size}", added) == 1, "SREM")
    return times


def operations(cluster: Cluster, options: argparse.Namespace) -> None:
    with connect(cluster) as (redis, web):
        rounds = [[operate(redis, web, size) for size in (SMALL, options.elements)] for _ in range(2 * options.samples)][options.samples:]
    print_head("ms", f"{SMALL} elements", f"{options.elements:,}", "ratio")
    for name in rounds[0][0]:
        small, large = (statistics.median(each[at][name] for each in rounds) for at in range(2))
        print_row(name, small, large, large / small)


def cold(cluster: Cluster, options: argparse.Namespace) -> None:
    """For nodes that have just started. Other collections compile the code, and then the files leave the page cache."""
    with connect(cluster) as (redis, web):
        for _ in range(20):
            operate(redis, web, MEDIUM)
        for path in pathlib.Path(cluster.data).rglob("*"):
            with contextlib.suppress(OSError), path.open("rb") as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        firsts = {size: operate(redis, web, size) for size in (SMALL, options.elements)}
    print_head("first use after a restart, ms", *firsts[SMALL])
    for size, times in firsts.items():
        print_row(f"{size:,} elements", *times.values())


def neighbours(cluster: Cluster, options: argparse.Namespace) -> None:
    """A hot small hash shows how much of the delay is the load itself."""
    def p99(redis: Redis, hot: int) -> float:
        load = ["redis-benchmark", "-p", cluster.resp.ports[0], "-c", 4, "-l", "-r", hot, "HSET", f"hash-{hot}", "m__rand_int__", "hot"]
        with subprocess.Popen([*map(str, load)] if hot else ["sleep", "600"], stdout=subprocess.DEVNULL) as process:
            try:
                times = [millis_of(redis, *command) for key in range(options.samples) for command in (("SET", key, 1), ("GET", key))]
                require(process.poll() is None, "a reply to the hot client")
            finally:
                process.terminate()
        return statistics.quantiles(times, n=100)[98]

    with connect(cluster) as (redis, _):
        rounds = [[p99(redis, hot) for hot in (0, SMALL, options.elements)] for _ in range(3)]
    alone, small, large = (statistics.median(column) for column in zip(*rounds, strict=True))
    print_head("", "alone", "beside a hot small hash", "a hot large one", "÷ alone", "÷ small")
    print_row("p99 of other keys, ms", alone, small, large, large / alone, large / small)


def queue(cluster: Cluster, options: argparse.Namespace) -> None:
    keys, names = ("new", "used"), [*map(NAME, range(CHUNK))]
    with connect(cluster) as (redis, web):
        for key in keys:
            redis("RPUSH", key, *names[:SMALL])
        for _ in range(options.elements // CHUNK):
            redis("RPUSH", "used", *names)
            require(len(redis("LPOP", "used", CHUNK)) == CHUNK, "LPOP")

        def pass_one(key: str) -> tuple[float, int]:
            before = send(web, "GET", "/ready")["store"]["logBytes"]
            millis = millis_of(redis, "RPUSH", key, names[0]) + millis_of(redis, "LPOP", key)
            return millis, int(send(web, "GET", "/ready")["store"]["logBytes"]) - int(before)

        rounds = [[pass_one(key) for key in keys] for _ in range(options.samples)]
    print_head(f"RPUSH and LPOP on a queue of {SMALL}", "new", f"after {options.elements:,} elements", "ratio")
    for figure, title in enumerate(("ms", "bytes in a log")):
        new, used = (statistics.median(each[at][figure] for each in rounds) for at in range(2))
        print_row(title, new, used, used / new)


def benchmark(cluster: Cluster, options: argparse.Namespace) -> None:
    """redis-benchmark ends with the first error reply."""
    command = ["redis-benchmark", "-p", str(cluster.resp.ports[0]), "-n", str(options.requests), "--csv"]
    subprocess.check_output([*command, "-t", "set"])
    rows = csv.DictReader(subprocess.check_output(command, text=True).splitlines())
    rates = {row["test"].split()[0]: float(row["rps"]) for row in rows if "needed" not in row["test"]}
    writes = ["LPUSH", "RPUSH", "LPOP", "RPOP", "SADD", "HSET", "SPOP", "ZADD", "ZPOPMIN", "LRANGE_100", "LRANGE_600"]
    print_head("redis-benchmark", *writes)
    print_row(f"÷ {rates['SET']:,.0f} SET a second", *(rates[name] / rates["SET"] for name in writes))


def heap(cluster: Cluster, options: argparse.Namespace) -> None:
    """Four hashes with values of 2 KiB."""
    fields, began = options.mebibytes * 512 // 4, time.monotonic()

    def value_of(number: int) -> bytes:
        return b"v%015d" % number * 128

    with connect(cluster) as (redis, web):
        for first in range(0, fields, 128):
            pairs = [part for number in range(first, first + 128) for part in (NAME(number), value_of(number))]
            require(all(redis("HSET", key, *pairs) == 128 for key in range(4)), "HSET")
        ends = [time.monotonic()]
        for number in random.choices(range(fields), k=10 * options.samples):
            require(redis("HGET", number % 4, NAME(number)) == value_of(number), "HGET")
        ends.append(time.monotonic())
        by_http = send(web, "GET", "/kv/db0/0")
        ends.append(time.monotonic())
        by_redis = redis("HGETALL", 1)
        ends.append(time.monotonic())
    require(by_http == {NAME(number): value_of(number).decode() for number in range(fields)}, "the body of GET")
    require(by_redis == [part.encode() for pair in by_http.items() for part in pair], "HGETALL")
    print_head("heap of 256 MiB", "write, s", "HGET, ms", "GET of one hash, s", "HGETALL, s", "resident MiB")
    print_row(f"{options.mebibytes:,} MiB in four hashes", ends[0] - began, 100 * (ends[1] - ends[0]) / options.samples,
              ends[2] - ends[1], ends[3] - ends[2], cluster.info("used_memory_rss") >> 20)


def on_three_nodes(cluster: Cluster, options: argparse.Namespace) -> None:
    kinds = KINDS if {"operations", "cold"} & {*options.parts} else ["hash"] if "neighbours" in options.parts else []
    with cluster:
        began = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            for job in [pool.submit(fill, cluster, kind, size) for size in sorted({SMALL, MEDIUM, options.elements}) for kind in kinds]:
                job.result()
        print(f"Filling {len(kinds)} collections took {time.monotonic() - began:.0f} s.", flush=True)
        for part in operations, neighbours, queue, benchmark:
            if part.__name__ in options.parts:
                part(cluster, options)
    if "cold" in options.parts:
        with cluster:
            cold(cluster, options)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--parts", nargs="+", choices=PARTS, default=PARTS)
    parser.add_argument("--server", default=BUILT_SERVER)
    parser.add_argument("--elements", type=int, default=1_000_000)
    parser.add_argument("--samples", type=int, default=300)
    parser.add_argument("--requests", type=int, default=100_000, help="benchmark: for each command")
    parser.add_argument("--mebibytes", type=int, default=1024, help="heap: of all values")
    options = parser.parse_args()
    random.seed(1)
    with scratch_directory() as data:
        if options.parts != ["heap"]:
            on_three_nodes(Cluster(options.server, f"{data}/three"), options)
        if "heap" in options.parts:
            with Cluster(options.server, f"{data}/one", nodes=1, variables=[f"DOTNET_GCHeapHardLimit={256 << 20:x}"]) as node:
                heap(node, options)


if __name__ == "__main__":
    main()
