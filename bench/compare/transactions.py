#!/usr/bin/env python3
"""Commands on several keys and scripts, by redis-benchmark, beside a Redis with two replicas that syncs each write.

48 connections are spread over all nodes. Keys are drawn from 10,000, and values have 100 bytes. No WAIT is sent, so Redis acknowledges a
write before a replica has it. Build the server first.
"""

import argparse
import os
import statistics
import subprocess
import time
from pathlib import Path

import compare
from servers import BUILT_SERVER, Cluster, Redis, print_head, print_row, scratch_directory

CONNECTIONS = 48
VALUE = "x" * 100
KEY = "key:__rand_int__"
LIMITER = "local count = redis.call('incr', KEYS[1]) redis.call('pexpire', KEYS[1], 60000) return count"
ENQUEUE = """local id = redis.call('incr', KEYS[1])
redis.call('hset', 'job:' .. id, 'data', ARGV[1])
redis.call('lpush', KEYS[2], id)
redis.call('xadd', KEYS[3], 'maxlen', '~', 1000, '*', 'job', id)
return id"""
WORKLOADS = {
    "mset": ["mset", *10 * [KEY, VALUE]],
    "mget": ["mget", *10 * [KEY]],
    "limiter": ["evalsha", LIMITER, "1", "limit:__rand_int__"],
    "enqueue": ["evalsha", ENQUEUE, "3", "id", "waiting", "events", VALUE],
}


def processor_seconds(process: int) -> float:
    """Of a process and its living descendants."""
    folder = Path(f"/proc/{process}")
    ticks = (folder / "stat").read_text().rpartition(")")[2].split()[11:13]
    children = subprocess.run(["pgrep", "-P", str(process)], capture_output=True, text=True, check=False).stdout.split()
    return sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK") + sum(processor_seconds(int(child)) for child in children)


def measure(system: compare.System, command: list[str], requests: int) -> tuple[float, float]:
    """Returns the requests a second, and the servers' microseconds of processor time for each."""
    ports = system.ports
    if command[0] == "evalsha":
        with Redis(ports[0]) as client:
            command = ["evalsha", client("script", "load", command[1]).decode(), *command[2:]]
    each = ["redis-benchmark", "-q", "-r", "10000", "-n", str(requests // len(ports)), "-c", str(round(CONNECTIONS / len(ports)))]
    spent, began = -sum(processor_seconds(one.pid) for one in system.processes), time.monotonic()
    loads = [subprocess.Popen([*each, "-p", str(port), *command], stdout=subprocess.DEVNULL) for port in ports]
    if {load.wait() for load in loads} != {0}:
        raise SystemExit(f"{system.endpoints[0]} has replied with an error")
    seconds = time.monotonic() - began
    spent += sum(processor_seconds(one.pid) for one in system.processes)
    return requests / seconds, 1e6 * spent / requests


def warm_up(system: compare.System, command: list[str], seconds: float) -> float:
    """Returns the last rate."""
    rate, until = 1000.0, time.monotonic() + seconds
    while time.monotonic() < until:
        rate, _ = measure(system, command, int(rate))
    return rate


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", default=BUILT_SERVER)
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--loops", type=int, default=1, help="event loops of each node")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=3, help="of a round")
    parser.add_argument("--warm-up", type=float, default=30, help="seconds for each workload, while the nodes compile")
    parser.add_argument("--workloads", nargs="+", choices=WORKLOADS, default=list(WORKLOADS))
    options = parser.parse_args()
    with scratch_directory() as data:
        redis = compare.start_redis(options, "redis-always", f"{data}/redis")[0]
        try:
            with Cluster(options.server, f"{data}/akkakv", options.nodes, [f"--Node:Loops={options.loops}"]) as cluster:
                print_head("Workload", "AkkaKv requests/s", "µs of processor each", "Redis requests/s", "AkkaKv ÷ Redis")
                for name in options.workloads:
                    command = WORKLOADS[name]
                    sizes = [(one, int(options.seconds * warm_up(one, command, seconds)))
                             for one, seconds in ((cluster.resp, options.warm_up), (redis, 0.5))]
                    rounds = [[measure(one, command, size) for one, size in sizes] for _ in range(options.rounds)]
                    rows = [(ours, cost, theirs, ours / theirs) for (ours, cost), (theirs, _) in rounds]
                    print_row(name, *(statistics.median(column) for column in zip(*rows, strict=True)))
        finally:
            redis.stop()


if __name__ == "__main__":
    main()
