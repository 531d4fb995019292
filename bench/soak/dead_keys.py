#!/usr/bin/env python3
"""Writes keys that die within seconds, and checks that the memory of real nodes stays level, also while a member is away.

    python3 bench/soak/dead_keys.py --load expire --minutes 30
    python3 bench/soak/dead_keys.py --load expire delete strong --fault down
    sudo unshare --net python3 bench/soak/dead_keys.py --fault cut      # five nodes; needs nftables

The nodes have the default settings and 64 MB for their stores. With a fault, the last node is away for the given minutes. The load then
continues until that node has every change and the backlog is gone. The run fails on an error outside the first seconds of a fault, on
memory that grows in the last two thirds, on a deleted key that is back, and on a lost write. It needs a Release build of the server.
"""

import argparse
import asyncio
import contextlib
import http.client
import itertools
import os
import signal
import socket
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable

import nodes

SERVER = f"{nodes.CHECKOUT}/src/AkkaKv.Server/bin/Release/net11.0/AkkaKv.Server.dll"
REDIS_OFFSET = 300
CUT_GROUP = 54321
PIPELINE = 25
GRACE_SECONDS = 300
SAMPLE_SECONDS = 30
FAULT_SECONDS = 20
WITNESSES = 500
VALUE = "v" * 100
LOADS = ["expire", "delete", "strong", "pages"]
Reply = str | list["Reply"] | None


class Redis:
    def __init__(self, node: nodes.Node, database: int = 0) -> None:
        self.stream = socket.create_connection((node.host, node.port + REDIS_OFFSET), timeout=60).makefile("rwb")
        self.run(f"SELECT {database}")

    def run(self, *commands: str) -> list[Reply]:
        self.stream.write("".join(f"{command}\r\n" for command in commands).encode())
        self.stream.flush()
        return [self.read() for _ in commands]

    def read(self) -> Reply:
        line = self.stream.readline().decode().rstrip()
        if line[0] == "$":
            return None if line == "$-1" else self.stream.read(int(line[1:]) + 2)[:-2].decode()
        return [self.read() for _ in range(int(line[1:]))] if line[0] == "*" else line

    def millis_of(self, command: str) -> float:
        began = time.perf_counter()
        self.run(command)
        return 1000 * (time.perf_counter() - began)


def write_dying_keys(client: Redis, load: str, lifetime: int = 2) -> list[Reply]:
    """Writes one pipeline of new keys, and returns the replies that are errors."""
    keys = [f"session:{os.urandom(12).hex()}" for _ in range(PIPELINE)]
    if load == "pages":
        # One hash with these keys as its fields is large enough to be stored in pages.
        replies = client.run(f"HSET {keys[0]} {' '.join(f'{key} {VALUE * 3}' for key in keys)}", f"EXPIRE {keys[0]} {lifetime}")
        return [reply for reply in replies if reply not in (f":{PIPELINE}", ":1")]
    replies = client.run(*(f"SET {key} {VALUE}{'' if load == 'delete' else f' EX {lifetime}'}" for key in keys))
    replies += client.run(*(f"DEL {key}" for key in keys if load == "delete"))
    return [reply for reply in replies if reply not in ("+OK", ":1")]


def request(node: nodes.Node, method: str, path: str) -> int:
    with contextlib.closing(http.client.HTTPConnection(node.host, node.port, timeout=30)) as connection:
        connection.request(method, f"/kv/{path}", VALUE if method == "PUT" else None)
        return connection.getresponse().status


def processor_seconds(node: nodes.Node) -> float:
    assert node.process
    with open(f"/proc/{node.process.pid}/stat") as stat:
        return sum(map(int, stat.read().rsplit(")", 1)[1].split()[11:13])) / os.sysconf("SC_CLK_TCK")


class Run:
    def __init__(self, cluster: list[nodes.Node]) -> None:
        self.cluster = cluster
        self.began = self.changed_at = time.monotonic()
        self.failures: list[str] = []
        self.latencies: list[float] = []
        self.own_writes: list[str] = []
        self.keys = 0
        self.lifetime = 2
        self.is_paused = False
        self.is_cut = False

    def repeat(self, seconds: float, step: Callable[[], object]) -> None:
        def loop() -> None:
            try:
                while True:
                    due = time.monotonic() + seconds
                    step()
                    time.sleep(max(0, due - time.monotonic()))
            except (OSError, IndexError) as error:
                self.failures.append(f"a client has lost its connection: {error!r}")

        threading.Thread(target=loop, daemon=True).start()

    def start_load(self, load: str, node: nodes.Node, rate: float) -> None:
        client = Redis(node, 16 if load == "strong" else 0)

        def step() -> None:
            if self.is_paused:
                return
            failures = write_dying_keys(client, load, self.lifetime)
            self.keys += 1 if load == "pages" else PIPELINE
            if time.monotonic() > self.changed_at + FAULT_SECONDS:
                minute = (time.monotonic() - self.began) / 60
                self.failures += {f"{load} at {minute:.1f} min: {reply}" for reply in failures}

        self.repeat(PIPELINE / rate, step)

    def write_while_cut(self) -> None:
        key = f"own/{os.urandom(8).hex()}"
        if self.is_cut and request(self.cluster[-1], "PUT", f"{key}?w=1") == 204:
            self.own_writes.append(key)

    def sample(self) -> dict[str, int]:
        """Waits, prints a line, and returns the largest figures among the nodes."""
        running = [node for node in self.cluster if node.is_expected_to_run and not (self.is_cut and node is self.cluster[-1])]
        keys, used, self.latencies = self.keys, sum(map(processor_seconds, running)), []
        time.sleep(SAMPLE_SECONDS)
        keys, used, waits = self.keys - keys, sum(map(processor_seconds, running)) - used, sorted(self.latencies)
        facts, client = [node.store_facts() for node in running], Redis(running[0])
        most = {name: max(int(one[name]) for one in facts) for name in ("indexBytes", "keys", "hintKeys", "logBytes")}
        print(f"{(time.monotonic() - self.began) / 60:5.1f} min {keys / SAMPLE_SECONDS:5.0f} keys/s {1e6 * used / max(1, keys):5.0f} us/key"
              f" | stored {most['keys']:8} hints {most['hintKeys']:8} index {most['indexBytes'] / 1e6:5.1f} MB"
              f" resident {max(node.resident_kilobytes() for node in running) / 1e3:4.0f} MB log {most['logBytes'] / 1e6:5.0f} MB"
              f" | GET p99 {waits[len(waits) * 99 // 100]:5.1f} DBSIZE {client.millis_of('DBSIZE'):5.0f}"
              f" SCAN {client.millis_of('SCAN 0 COUNT 100'):4.0f} ms | {len(self.failures)} failures", flush=True)
        return most

    def set_away(self, fault: str, is_away: bool) -> None:
        *others, away = self.cluster
        self.changed_at = time.monotonic()
        if fault == "cut":
            ports = ", ".join(str(node.port + offset) for node in others for offset in (100, 200))
            rules = f"meta skgid {CUT_GROUP} tcp dport {{ {ports} }} drop; tcp dport {{ {away.port + 100}, {away.port + 200} }} drop;"
            table = f"table inet cut {{\nchain out {{ type filter hook output priority 0; {rules} }}\n}}"
            subprocess.run(["nft", "-f", "-"], input=table if is_away else "delete table inet cut", text=True, check=True)
            self.is_cut = is_away
        elif is_away:
            asyncio.run(away.end(signal.SIGKILL))
        else:
            away.start()
            asyncio.run(away.wait_ready())

    def for_witnesses(self, command: str, expected: Reply) -> None:
        for database, key in itertools.product((0, 16), range(0, WITNESSES, PIPELINE)):
            replies = Redis(self.cluster[0], database).run(*(command.format(key + at) for at in range(PIPELINE)))
            self.failures += {f"{command} in database {database}: {reply}" for reply in replies if reply != expected}

    def await_recovery(self, minutes: float, usual_keys: float, index_bytes: int) -> None:
        end = time.monotonic() + 60 * minutes
        while (most := self.sample())["hintKeys"] > WITNESSES or most["keys"] > usual_keys:
            if most["indexBytes"] > 1.5 * index_bytes:
                self.failures.append(f"the index has {most['indexBytes']} bytes after the return, and had {index_bytes}")
            if time.monotonic() > end:
                self.failures.append("the backlog is still there")
                break
        self.for_witnesses("GET old:{}", None)
        self.for_witnesses("GET new:{}", "1")
        away = self.cluster[-1]
        self.failures += [f"old:{key} is back" for key in range(WITNESSES) if request(away, "GET", f"db0/old:{key}?r=3") != 404]
        self.failures += [f"{key} is lost" for key in self.own_writes if request(self.cluster[0], "GET", key) != 200]


def soak(options: argparse.Namespace, cluster: list[nodes.Node]) -> list[str]:
    run = Run(cluster)
    run.for_witnesses("SET old:{} 1", "+OK")
    for load, node in itertools.product(options.load, cluster[:2]):
        run.start_load(load, node, options.rate / len(options.load) / 2)
    reader = Redis(cluster[0])
    run.repeat(0.02, lambda: run.latencies.append(reader.millis_of("GET new:0")))
    run.repeat(0.2, run.write_while_cut)
    if options.fault:
        run.set_away(options.fault, is_away=True)
        time.sleep(FAULT_SECONDS)
        run.for_witnesses("DEL old:{}", ":1")
    run.for_witnesses("SET new:{} 1", "+OK")
    memory = [run.sample()["indexBytes"] for _ in range(int(options.minutes * 60 / SAMPLE_SECONDS))]
    if max(memory) > 1.2 * max(memory[:len(memory) // 3 + 1]):
        run.failures.append("the memory has grown by more than a fifth in the last two thirds")
    if options.fault:
        run.set_away(options.fault, is_away=False)
        print(f"The member is back; it has taken {len(run.own_writes)} puts alone.", flush=True)
        # Keys wait for the grace, and for at most one more sweep.
        run.await_recovery(options.minutes + 15, (options.grace + 120) * options.rate * 3 / len(cluster), max(memory))
    return list(run.failures)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--load", nargs="+", choices=LOADS, default=["expire"])
    parser.add_argument("--fault", choices=["down", "cut"])
    parser.add_argument("--minutes", type=float, default=30)
    parser.add_argument("--rate", type=float, default=2000, help="the most keys a second")
    parser.add_argument("--port", type=int, default=17400, help="the first HTTP port")
    parser.add_argument("--server", default=SERVER)
    parser.add_argument("--grace", type=int, default=GRACE_SECONDS, help="a shorter one makes a trial run end sooner")
    options, settings = parser.parse_known_args()
    if options.grace != GRACE_SECONDS:
        settings += [f"--Tombstones:GraceSeconds={options.grace}", "--Tombstones:AllowShortGrace=true"]
    hosts = ("127.0.0.1",) * (5 if options.fault == "cut" else 3)
    with tempfile.TemporaryDirectory(prefix="akkakv-dead-keys-") as data:
        cluster = [nodes.Node(number, options.server, data, options.port, hosts) for number in range(len(hosts))]
        if options.fault == "cut":
            subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
            cluster[-1].command[:0] = ["setpriv", f"--regid={CUT_GROUP}", "--keep-groups"]
        try:
            for node in cluster:
                node.command += ["--Store:MemoryBytesMax=64000000", f"--Node:RedisListen={node.host}:{node.port + REDIS_OFFSET}", *settings]
                node.start()
            for node in cluster:
                asyncio.run(node.wait_ready())
            failures = soak(options, cluster)
        finally:
            nodes.stop_all(cluster)
    if failures:
        raise SystemExit("\n".join([f"{len(failures)} failures:", *list(dict.fromkeys(failures))[:20]]))
    print("Passed.")


if __name__ == "__main__":
    main()
