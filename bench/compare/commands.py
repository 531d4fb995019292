#!/usr/bin/env python3
"""Measures each family of Redis commands on three nodes, beside a Redis with two replicas that syncs each write. Build the server first.

Each family has a small and a large input. The seed draws their sizes, names and values, so judge a change with a seed that you have not
tuned it with. The load is that of transactions.py. The worst ratio comes first, and the geometric mean last.
"""

import argparse
import random
import statistics
import string
from collections.abc import Iterator
from itertools import islice

import compare
from servers import BUILT_SERVER, Cluster, Redis, print_head, print_row, scratch_directory
from transactions import KEY, KEYS, WORKLOADS, measure

LOAD_MEMBERS = 2000
REQUESTS_MIN = 96
# A node optimizes a method after some thousand calls, so a slow command gets a longer warm-up.
WARM_REQUESTS = 30_000
WARM_UPS_MAX = 4
# Of SET and GET, while the runtime compiles the code that all commands share. Otherwise the first rows would pay for that.
FIRST_WARM_UPS = 4
# More than all rounds move to the other list.
SOURCE_ELEMENTS = 500_000


class Inputs:
    """The keys that the workloads need, as the commands that make them."""

    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.sizes = {"small": self.about(10), "medium": self.about(1000), "large": self.about(100_000)}
        self.members = [f"{self.text(6)}{number}" for number in range(self.sizes["large"])]

    def about(self, size: int) -> int:
        return self.random.randint(size * 9 // 10, size)

    def text(self, length: int) -> str:
        return "".join(self.random.choices(string.ascii_lowercase, k=length))

    def place(self) -> list[str]:
        return [f"{self.random.uniform(0, 20):.5f}", f"{self.random.uniform(40, 60):.5f}"]

    def commands(self) -> Iterator[list[str]]:
        for first in range(0, KEYS, 100):
            yield ["mset", *(part for key in range(first, first + 100) for part in (f"key:{key:012}", self.text(100)))]
        yield ["set", "64-KiB", self.text(self.about(64 << 10))]
        for name in ("1-MB", "bitmap"):
            yield ["set", name, self.text(self.about(1_000_000))]
        for size, count in self.sizes.items():
            names = iter(self.members[:count])
            while some := list(islice(names, LOAD_MEMBERS)):
                yield ["hset", f"hash-{size}", *(part for name in some for part in (name, self.text(20)))]
                yield ["rpush", f"list-{size}", *some]
                yield ["sadd", f"set-{size}", *some]
                yield ["zadd", f"zset-{size}", *(part for name in some for part in (str(self.random.randrange(10**6)), name))]
                yield ["geoadd", f"geo-{size}", *(part for name in some for part in (*self.place(), name))]
                yield ["pfadd", f"hll-{size}", *some]
        for _ in range(SOURCE_ELEMENTS // LOAD_MEMBERS):
            yield ["rpush", "list-source", *self.members[:LOAD_MEMBERS]]
        yield ["sadd", "set-other", *self.members[self.sizes["medium"] // 2:][:self.sizes["medium"]]]
        for _ in range(200):
            yield ["xadd", "stream", "*", "data", self.text(100)]

    def workloads(self) -> dict[str, list[str]]:
        member, value = self.random.choice(self.members[:self.sizes["small"]]), self.text(100)
        rows = {
            "GET": ["get", KEY],
            "SET": ["set", KEY, value],
            "GET, 64 KiB": ["get", "64-KiB"],
            "SET, 64 KiB": ["set", "written-64-KiB", self.text(self.about(64 << 10))],
            "GET, 1 MB": ["get", "1-MB"],
            "STRLEN, 1 MB": ["strlen", "1-MB"],
            "GETRANGE, 1 MB": ["getrange", "1-MB", "500000", "500099"],
            "INCR": WORKLOADS["incr"],
            "EXPIRE": ["expire", KEY, "100000"],
            "TTL": ["ttl", KEY],
            "SETBIT, 1 MB": ["setbit", "bitmap", "4000000", "1"],
            "GETBIT, 1 MB": ["getbit", "bitmap", "4000000"],
            "BITCOUNT, 1 MB": ["bitcount", "bitmap"],
            "HGETALL, 1,000": ["hgetall", "hash-medium"],
            "LRANGE, 100": ["lrange", "list-large", "5000", "5099"],
            "SMEMBERS, 1,000": ["smembers", "set-medium"],
            "SINTER, 1,000": ["sinter", "set-medium", "set-other"],
            "ZRANGE, 100": ["zrange", "zset-large", "5000", "5099", "withscores"],
            "GEOSEARCH, 100,000": ["geosearch", "geo-large", "fromlonlat", *self.place(), "byradius", "20", "km", "asc"],
            "XRANGE, 100": ["xrange", "stream", "-", "+", "count", "100"],
            "XADD": ["xadd", "events-only", "maxlen", "~", "1000", "*", "data", value],
            "LPUSH": ["lpush", "queue", value],
            "LMOVE, two lists": ["lmove", "list-source", "list-target", "left", "right"],
            "BITFIELD, 1 MB": ["bitfield", "bitmap", "incrby", "u8", "2000000", "1"],
            "MGET, 10 keys": WORKLOADS["mget"],
            "MSET, 10 keys": WORKLOADS["mset"],
            "script on one key": WORKLOADS["limiter"],
            "script that enqueues": WORKLOADS["enqueue"],
            "SCAN, 1,000 keys": ["scan", "0", "count", "1000"],
            "PUBLISH": ["publish", "news", value],
        }
        for size, label in (("small", "10"), ("large", "100,000")):
            rows |= {
                f"HGET, {label}": ["hget", f"hash-{size}", member],
                f"HSET, {label}": ["hset", f"hash-{size}", member, "__rand_int__"],
                f"LINDEX, {label}": ["lindex", f"list-{size}", str(self.sizes[size] // 2)],
                f"LMOVE, {label}": ["lmove", f"list-{size}", f"list-{size}", "left", "right"],
                f"SISMEMBER, {label}": ["sismember", f"set-{size}", member],
                f"ZINCRBY, {label}": ["zincrby", f"zset-{size}", "1", member],
                f"ZRANK, {label}": ["zrank", f"zset-{size}", member],
                f"PFCOUNT, {label}": ["pfcount", f"hll-{size}"],
            }
        return rows | {"SADD, 100,000": ["sadd", "set-large", "__rand_int__"], "PFADD, 100,000": ["pfadd", "hll-large", "__rand_int__"]}


def requests_for(system: compare.System, command: list[str], warm_up: float, seconds: float) -> int:
    """Warms a workload up, and returns the requests of one round. It begins with few, because some commands are slow."""
    requests, spent, sent = REQUESTS_MIN, 0.0, 0
    while True:
        rate, _ = measure(system, command, requests)
        spent += requests / rate
        sent += requests
        if spent >= warm_up and (sent >= WARM_REQUESTS or spent >= WARM_UPS_MAX * warm_up):
            return max(REQUESTS_MIN, int(rate * seconds))
        requests = max(REQUESTS_MIN, int(rate * min(1, warm_up / 2)))


def row_of(ours: compare.System, theirs: compare.System, command: list[str], options: argparse.Namespace) -> list[float]:
    sizes = [(one, requests_for(one, command, warm_up, options.seconds)) for one, warm_up in ((ours, options.warm_up), (theirs, 0.2))]
    rounds = [[measure(one, command, size) for one, size in sizes] for _ in range(options.rounds)]
    rows = [(own / other, own, cost, other) for (own, cost), (other, _) in rounds]
    return [statistics.median(column) for column in zip(*rows, strict=True)]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("only", nargs="*", help="the beginnings of the names of workloads, such as HGET; default: all")
    parser.add_argument("--server", default=BUILT_SERVER)
    parser.add_argument("--seed", type=int, default=random.randrange(10**6))
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=0.5, help="of a round")
    parser.add_argument("--warm-up", type=float, default=3, help="seconds for each workload, while the nodes compile")
    options = parser.parse_args()
    print(f"Seed: {options.seed}", flush=True)
    inputs = Inputs(options.seed)
    load = list(inputs.commands())
    workloads = inputs.workloads()
    chosen = {name: command for name, command in workloads.items() if name.startswith(tuple(options.only or [""]))}
    used = {part for command in chosen.values() for part in command}
    load = [command for command in load if command[0] == "mset" or command[1] in used]
    with scratch_directory() as data:
        redis = compare.start_redis(options, "redis-always", f"{data}/redis")[0]
        try:
            with Cluster(options.server, f"{data}/akkakv", settings=["--Node:Loops=1"]) as cluster:
                for system in (cluster.resp, redis):
                    with Redis(system.ports[0]) as client:
                        for command in load:
                            client(*command)
                for name in FIRST_WARM_UPS * ["SET", "GET"]:
                    requests_for(cluster.resp, workloads[name], options.warm_up, options.seconds)
                rows = sorted((row_of(cluster.resp, redis, command, options), name) for name, command in chosen.items())
        finally:
            redis.stop()
    print_head("Command, and the size of its value", "AkkaKv ÷ Redis", "AkkaKv requests/s", "µs of processor each", "Redis requests/s")
    for figures, name in rows:
        print_row(name, *figures)
    print_row("geometric mean", statistics.geometric_mean(figures[0] for figures, _ in rows), "", "", "")


if __name__ == "__main__":
    main()
