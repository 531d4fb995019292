#!/usr/bin/env python3
"""Commands on several keys and scripts, by redis-benchmark, beside a Redis with two replicas that syncs each write.

48 connections are spread over all nodes. Keys are drawn from 10,000, and values have 100 bytes. No WAIT is sent, so Redis acknowledges a
write before a replica has it. Build the server first.

A second table has the processor time of ten writes: as a pipeline, as MSET, and in MULTI. redis-benchmark cannot send MULTI with its
commands, so this program is the client for all three.

With --base, another build of the server takes the place of Redis, and the two run in turns.
"""

import argparse
import contextlib
import os
import random
import selectors
import socket
import statistics
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

import compare
from servers import BUILT_SERVER, Cluster, Redis, print_head, print_row, scratch_directory

CONNECTIONS = 48
KEYS = 10_000
VALUE = "x" * 100
KEY = "key:__rand_int__"
LIMITER = "local count = redis.call('incr', KEYS[1]) redis.call('pexpire', KEYS[1], 60000) return count"
ENQUEUE = """local id = redis.call('incr', KEYS[1])
redis.call('hset', 'job:' .. id, 'data', ARGV[1])
redis.call('lpush', KEYS[2], id)
redis.call('xadd', KEYS[3], 'maxlen', '~', 1000, '*', 'job', id)
return id"""
WORKLOADS = {
    "set": ["set", KEY, VALUE],
    "mset": ["mset", *10 * [KEY, VALUE]],
    "mget": ["mget", *10 * [KEY]],
    "incr": ["incr", "count:__rand_int__"],
    "limiter": ["evalsha", LIMITER, "1", "limit:__rand_int__"],
    "enqueue": ["evalsha", ENQUEUE, "3", "id", "waiting", "events", VALUE],
}

# The commands that write some keys, and the replies to them.
TEN_WRITES: dict[str, tuple[Callable[[list[str]], list[list[str]]], bytes]] = {
    "pipeline": (lambda keys: [["set", key, VALUE] for key in keys], 10 * b"+OK\r\n"),
    "mset": (lambda keys: [["mset", *(part for key in keys for part in (key, VALUE))]], b"+OK\r\n"),
    "multi": (lambda keys: [["multi"], *(["set", key, VALUE] for key in keys), ["exec"]],
              b"+OK\r\n" + 10 * b"+QUEUED\r\n" + b"*10\r\n" + 10 * b"+OK\r\n"),
}


def children_of(process: int) -> list[int]:
    return list(map(int, subprocess.run(["pgrep", "-P", str(process)], capture_output=True, text=True, check=False).stdout.split()))


def processor_seconds(process: int) -> float:
    """Of a process and its living descendants."""
    ticks = Path(f"/proc/{process}/stat").read_text().rpartition(")")[2].split()[11:13]
    return sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK") + sum(map(processor_seconds, children_of(process)))


def measure(system: compare.System, command: list[str], requests: int, pipeline: int = 1) -> tuple[float, float]:
    """Returns the requests a second, and the servers' microseconds of processor time for each."""
    ports = system.ports
    if command[0] == "evalsha":
        with Redis(ports[0]) as client:
            command = ["evalsha", client("script", "load", command[1]).decode(), *command[2:]]
    each = ["redis-benchmark", "-q", "-r", str(KEYS), "-n", str(requests // len(ports)), "-c", str(round(CONNECTIONS / len(ports)))]
    spent, began = -sum(processor_seconds(one.pid) for one in system.processes), time.monotonic()
    loads = [subprocess.Popen([*each, "-P", str(pipeline), "-p", str(port), *command], stdout=subprocess.DEVNULL) for port in ports]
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


def encode(commands: list[list[str]]) -> bytes:
    return "".join(f"*{len(parts)}\r\n" + "".join(f"${len(part)}\r\n{part}\r\n" for part in parts) for parts in commands).encode()


def write_ten(ports: list[int], name: str, seconds: float) -> int:
    """Each connection sends its next ten writes when it has the replies. Returns how often that has happened."""
    commands, expected = TEN_WRITES[name]
    requests = [encode(commands([f"key:{key:012}" for key in random.sample(range(KEYS), 10)])) for _ in range(4096)]
    done, until = 0, time.monotonic() + seconds
    received: dict[socket.socket, bytes] = {}
    with selectors.DefaultSelector() as selector:
        for number in range(CONNECTIONS):
            connection = socket.create_connection(("127.0.0.1", ports[number % len(ports)]))
            connection.sendall(random.choice(requests))
            selector.register(connection, selectors.EVENT_READ, connection)
            received[connection] = b""
        while received:
            for ready, _ in selector.select():
                connection = ready.data
                part = connection.recv(4096)
                received[connection] += part
                if not part or not expected.startswith(received[connection]):
                    raise SystemExit(f"{name} has got the reply {received[connection]!r}")
                if received[connection] != expected:
                    continue
                done, received[connection] = done + 1, b""
                if time.monotonic() < until:
                    connection.sendall(random.choice(requests))
                else:
                    selector.unregister(connection)
                    connection.close()
                    del received[connection]
    return done


def cost_of_ten(system: compare.System, name: str, seconds: float) -> float:
    """The servers' microseconds of processor time for ten writes."""
    spent = -sum(processor_seconds(one.pid) for one in system.processes)
    done = write_ten(system.ports, name, seconds)
    return 1e6 * (spent + sum(processor_seconds(one.pid) for one in system.processes)) / done


def compare_ten_writes(system: compare.System, options: argparse.Namespace) -> None:
    print_head("Ten writes", "µs of processor", "÷ pipeline")
    for name in TEN_WRITES:
        write_ten(system.ports, name, options.warm_up)
    rounds = [{name: cost_of_ten(system, name, options.seconds) for name in TEN_WRITES} for _ in range(options.rounds)]
    for name in TEN_WRITES:
        print_row(name, statistics.median(one[name] for one in rounds), statistics.median(one[name] / one["pipeline"] for one in rounds))


def compare_workloads(system: compare.System, other: compare.System, options: argparse.Namespace) -> None:
    name = "Base" if options.base else "Redis"
    print_head("Workload", "AkkaKv requests/s", "µs of processor each", f"{name} requests/s", f"AkkaKv ÷ {name}",
               *(["Base µs of processor each"] if options.base else []))
    for workload in options.workloads:
        command = WORKLOADS[workload]
        sizes = [(one, int(options.seconds * warm_up(one, command, seconds)))
                 for one, seconds in ((system, options.warm_up), (other, options.warm_up if options.base else 0.5))]
        rounds = [[measure(one, command, size) for one, size in sizes] for _ in range(options.rounds)]
        rows = [(ours, cost, theirs, ours / theirs, *([spent] if options.base else [])) for (ours, cost), (theirs, spent) in rounds]
        print_row(workload, *(statistics.median(column) for column in zip(*rows, strict=True)))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", default=BUILT_SERVER)
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--loops", type=int, default=1, help="event loops of each node")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=3, help="of a round")
    parser.add_argument("--warm-up", type=float, default=30, help="seconds for each workload, while the nodes compile")
    parser.add_argument("--workloads", nargs="*", choices=WORKLOADS, default=list(WORKLOADS))
    parser.add_argument("--base", help="the server of another build, to compare with")
    parser.add_argument("--variables", nargs="*", default=[], metavar="NAME=VALUE", help="for the environment of --server")
    parser.add_argument("--no-ten-writes", action="store_true", help="leaves out the second table")
    options = parser.parse_args()
    settings = [f"--Node:Loops={options.loops}"]
    with scratch_directory() as data, contextlib.ExitStack() as running:
        if options.base:
            other = running.enter_context(Cluster(options.base, f"{data}/base", options.nodes, settings)).resp
        else:
            other = compare.start_redis(options, "redis-always", f"{data}/redis")[0]
            running.callback(other.stop)
        cluster = running.enter_context(Cluster(options.server, f"{data}/akkakv", options.nodes, settings, options.variables))
        compare_workloads(cluster.resp, other, options)
        if not options.no_ten_writes:
            compare_ten_writes(cluster.resp, options)


if __name__ == "__main__":
    main()
