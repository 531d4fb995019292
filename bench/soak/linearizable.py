#!/usr/bin/env python3
"""Records the calls on strong keys of three node processes under one kind of fault, and checks them with the simulator's checker.

    dotnet build AkkaKv.sln -c Release
    python3 bench/soak/linearizable.py kill pause partition clock

Clients use HTTP and the Redis protocol on the same keys, and take a lock. "partition" needs root and ip; "clock" needs libfaketime.
Exit code 1: a history is not linearizable, two leases overlapped, or too few calls succeeded. Standard library only.
"""

import argparse
import asyncio
import collections
import concurrent.futures
import contextlib
import glob
import http.client
import itertools
import json
import os
import random
import shutil
import socket
import subprocess
import sys
import tempfile
import time

import nodes as node_processes

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "compare"))
import compare  # noqa: E402

SERVER, SIMULATOR = (f"{node_processes.CHECKOUT}/{path}/bin/Release/net11.0/{path.split('/')[1]}.dll" for path in ("src/AkkaKv.Server", "tests/AkkaKv.Simulation"))
BUCKET, REDIS_PORT_OFFSET = "strong:db16", 10
LEASE_NANOS = 1_000_000_000
TIMEOUT_SECONDS = 3


class Refused(Exception):
    """The call had no effect."""


def execute(node, **step):
    """Whether the step succeeded, and its result."""
    with contextlib.closing(http.client.HTTPConnection(node.host, node.port, timeout=TIMEOUT_SECONDS)) as connection:
        connection.request("POST", "/strong", json.dumps({"bucket": BUCKET, "steps": [step]}), {"Content-Type": "application/json"})
        body = json.load(connection.getresponse())
    if "steps" not in body:
        raise Refused() if body["outcome"] == "not-attempted" else OSError(body["detail"])
    return body["succeeded"], body["steps"][0]


def get_and_set(node, key, value):
    with socket.create_connection((node.host, node.port + REDIS_PORT_OFFSET), TIMEOUT_SECONDS) as connection:
        connection.sendall(f"select 16\r\ngetset {key} {value}\r\n".encode())
        replies = connection.makefile()
        reply = replies.readline() and replies.readline()
        if not reply.startswith("$"):
            raise Refused() if reply.startswith(("-TRYAGAIN", "-BUSY", "-LOADING")) else OSError(reply)
        return 0 if reply.startswith("$-1") else int(replies.readline())


class Clients:
    def __init__(self, nodes, end):
        self.nodes, self.end, self.numbers = nodes, end, itertools.count(1)
        self.calls, self.grants, self.refusals = [], [], []

    def run(self, work, home):
        seen = collections.defaultdict(lambda: (0, 0))
        while time.monotonic() < self.end:
            try:
                work(self.nodes[home] if random.random() < 0.98 else random.choice(self.nodes), seen)
                time.sleep(random.uniform(0, 0.1))
            except (Refused, OSError, http.client.HTTPException):
                time.sleep(0.2)

    def use_key(self, node, seen):
        # Keys change with the time, because each unknown outcome enlarges the search for the rest of a key's history.
        key = f"{int(time.monotonic()) // 30}-{random.randrange(2)}"
        kind = random.choices(["get", "put", "swap", "delete", "getset"], [6, 2, 4, 1, 2])[0]
        call = {"key": key, "invoked": time.monotonic_ns(), "wrote": {"get": None, "delete": 0}.get(kind, next(self.numbers))}
        step = {"op": "put", "value": str(call["wrote"])} if call["wrote"] else {"op": kind}
        if kind in ("swap", "delete"):
            step["ifVersion"], call["found"] = seen[key]
        try:
            if kind == "getset":
                call["found"] = get_and_set(node, key, call["wrote"])
            else:
                succeeded, result = execute(node, key=key, **step)
                if kind == "get" or not succeeded:
                    call.update(wrote=None, found=int(result.get("value", 0)))
                seen[key] = result["version"], call["found"] if call["wrote"] is None else call["wrote"]
            call["returned"] = time.monotonic_ns()
        except (Refused, ConnectionRefusedError):
            self.refusals.append(call)
            raise
        except (OSError, http.client.HTTPException):
            self.calls.append(call)
            raise
        self.calls.append(call)

    def use_lock(self, node, _):
        owner, sent = str(next(self.numbers)), time.monotonic_ns()
        succeeded, result = execute(node, op="acquire", key="lock", owner=owner, lease="1s")
        if succeeded:
            now, is_abandoned = time.monotonic_ns(), random.random() < 0.1
            self.grants.append((result["version"], now, sent + LEASE_NANOS if is_abandoned else min(now, sent + LEASE_NANOS)))
            if not is_abandoned:
                execute(node, op="release", key="lock", owner=owner)

    def overlaps(self):
        """The holders that got the lock while one with a smaller or equal token relied on it."""
        count, last_token, last_end = 0, 0, 0
        for token, began, end in sorted(self.grants):
            count += token == last_token or began < last_end
            last_token, last_end = token, max(end, last_end)
        return count


def ip(arguments):
    subprocess.run(["ip", *arguments.split()], check=True)


def separate_networks(nodes, cleanup):
    """Gives each node a network namespace, and returns the fault. Clients still reach a node that is cut off."""
    bridge = f"akl{os.getpid()}"
    ip(f"link add {bridge} up type bridge")
    cleanup.callback(ip, f"link del {bridge}")
    ip(f"addr add {nodes[0].host.rpartition('.')[0]}.254/24 dev {bridge}")
    spaces = {node: f"{bridge}-{number}" for number, node in enumerate(nodes)}
    for node, space in spaces.items():
        ip(f"netns add {space}")
        cleanup.callback(ip, f"netns del {space}")
        ip(f"link add {space} up master {bridge} type veth peer name eth0 netns {space}")
        for command in (f"addr add {node.host}/24 dev eth0", "link set eth0 up", "link set lo up"):
            ip(f"-n {space} {command}")
        node.command[:0] = ["ip", "netns", "exec", space]

    async def partition(node):
        others = random.sample([other for other in nodes if other != node], random.randint(1, 2))
        links = [link for other in others for link in ((node, other), (other, node))]
        for source, target in links:
            ip(f"-n {spaces[source]} neigh replace {target.host} lladdr 02:00:00:00:00:01 dev eth0 nud permanent")
        await asyncio.sleep(random.uniform(3, 12))
        for source, target in links:
            ip(f"-n {spaces[source]} neigh del {target.host} dev eth0")

    return partition


def separate_clocks(nodes, _):
    """Gives each node a wall clock of its own, and returns the fault."""
    library = next(iter(glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")), None) or sys.exit("install libfaketime")

    def shift(node, seconds):
        with open(f"{node.log}.new", "w") as file:
            file.write(f"{seconds:+d}\n")
        os.replace(f"{node.log}.new", f"{node.log}.clock")

    async def step(node):
        shift(node, random.choice([-1, 1]) * random.choice([2, 90, 3600]))

    for node in nodes:
        shift(node, 0)
        node.command[:0] = ["env", f"LD_PRELOAD={library}", f"FAKETIME_TIMESTAMP_FILE={node.log}.clock", "FAKETIME_CACHE_DURATION=1",
                            "DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0"]
    return step


FAULTS = {"kill": lambda *_: node_processes.kill, "pause": lambda *_: node_processes.pause, "partition": separate_networks, "clock": separate_clocks}


async def record(nodes, fault, seconds):
    for node in nodes:
        node.command.append(f"--Node:RedisListen={node.host}:{node.port + REDIS_PORT_OFFSET}")
        node.start()
    for node in nodes:
        await node.wait_ready()
    clients, faults = Clients(nodes, time.monotonic() + seconds), 0
    with concurrent.futures.ThreadPoolExecutor(12) as threads:
        running = [threads.submit(clients.run, clients.use_key if number < 9 else clients.use_lock, number % 3) for number in range(12)]
        while time.monotonic() < clients.end:
            await asyncio.sleep(random.uniform(2, 6))
            await fault(node := random.choice(nodes))
            await node.wait_ready()
            faults += 1
    for client in running:
        client.result()
    return clients, faults


def check(name, seconds):
    data, port = tempfile.mkdtemp(prefix=f"akkakv-{name}-"), compare.free_ports(320)
    print(f"{name}: {seconds:.0f} s in {data}, which stays after a failure", flush=True)
    hosts = [f"10.199.{os.getpid() % 250}.{number + 1}" if name == "partition" else "127.0.0.1" for number in range(3)]
    nodes = [node_processes.Node(number, SERVER, data, port, hosts) for number in range(3)]
    with contextlib.ExitStack() as cleanup:
        fault = FAULTS[name](nodes, cleanup)
        cleanup.callback(node_processes.stop_all, nodes)
        clients, faults = asyncio.run(record(nodes, fault, seconds))
    with open(f"{data}/history.jsonl", "w") as history:
        history.writelines(json.dumps(call) + "\n" for call in clients.calls)
    known = sum("returned" in call for call in clients.calls)
    print(f"{name}: {faults} faults; {known} results, {len(clients.calls) - known} unknown, {len(clients.refusals)} refused; "
          f"{len(clients.grants)} leases, {clients.overlaps()} overlapping", flush=True)
    is_linearizable = subprocess.run(["dotnet", SIMULATOR, "history", history.name]).returncode == 0
    if has_passed := is_linearizable and clients.overlaps() == 0 and known > 10 * seconds and len(clients.grants) > seconds / 10:
        shutil.rmtree(data)
    return has_passed


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("faults", nargs="+", choices=FAULTS)
    parser.add_argument("--minutes", type=float, default=5, help="for each kind of fault; default 5")
    options = parser.parse_args()
    sys.exit(0 if all([check(name, options.minutes * 60) for name in options.faults]) else 1)
