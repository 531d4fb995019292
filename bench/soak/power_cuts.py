#!/usr/bin/env python3
"""Cuts the power of all nodes under load, and checks that they start by themselves and have every acknowledged write.

    sudo python3 bench/soak/power_cuts.py --cuts 20
    sudo python3 bench/soak/power_cuts.py --cuts 3 --Store:Durability=none      # must fail

Each node has an ext4 file system of its own on a loop device. A cut kills the nodes and shuts these file systems down without a flush, so
the kernel drops the writes, new files and renames that were not synced. Every second cut waits until a node writes a compacted file.
Before the other cuts, the clients of strong keys and transactions stop, because their syncs would also save all other writes. The run also
fails on half a transaction, on a repeated id, and on a node that takes its directory for an old copy. It needs a Release build of the
server.
"""

import argparse
import asyncio
import contextlib
import fcntl
import http.client
import itertools
import json
import os
import random
import shutil
import struct
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Iterator

import dead_keys
import nodes

# EXT4_IOC_SHUTDOWN, and its flag that flushes neither data nor the journal.
SHUTDOWN, WITHOUT_FLUSH = 0x8004587D, 2
DISK_BYTES = 2 << 30
STRONG_DATABASE = 16
KEYS = 40
WRITES_MIN = 50
WAIT_SECONDS = 120
PADDING = "p" * 6000
SETTINGS = ["--Store:SegmentBytes=4194304", "--Limits:ValueBytesMax=1048576", "--Ids:TicketPrimary=node-1"]
OUTDATED_EVENT = " 1023 "


class Disk:
    def __init__(self, directory: str) -> None:
        self.directory, self.image = directory, f"{directory}.img"
        os.mkdir(directory)
        with open(self.image, "wb") as image:
            image.truncate(DISK_BYTES)
        subprocess.run(["mkfs.ext4", "-q", self.image], check=True)

    def mount(self) -> None:
        subprocess.run(["mount", "-o", "loop", self.image, self.directory], check=True)

    def unmount(self) -> None:
        if os.path.ismount(self.directory):
            subprocess.run(["umount", self.directory], check=True)

    def lose_power(self) -> None:
        descriptor = os.open(self.directory, os.O_RDONLY)
        try:
            fcntl.ioctl(descriptor, SHUTDOWN, struct.pack("I", WITHOUT_FLUSH))
        finally:
            os.close(descriptor)

    def is_compacting(self) -> bool:
        return os.path.exists(f"{self.directory}/data/compacted.new")


class Writer:
    """Overwrites keys of its own with rising numbers. A key may hold its last acknowledged number, or one that was sent later."""

    def __init__(self, database: int, write: str, read: str, seed: int) -> None:
        self.database, self.write, self.read = database, write, read
        self.random = random.Random(seed)
        self.numbers = itertools.count(1)
        self.possible: list[set[int]] = [{0} for _ in range(KEYS)]
        self.acknowledged = 0
        self.is_stopping = False

    def is_always_synced(self) -> bool:
        return self.database == STRONG_DATABASE or self.write.startswith("MSET")

    def run(self, node: nodes.Node) -> None:
        client, self.is_stopping = dead_keys.Redis(node, self.database), False
        while not self.is_stopping:
            key, number = self.random.randrange(KEYS), next(self.numbers)
            self.possible[key].add(number)
            reply = client.run(self.write.format(key=key, number=number, padding=PADDING))[0]
            if not str(reply).startswith("-"):
                self.possible[key] = {number}
                self.acknowledged += 1

    def check(self, node: nodes.Node) -> Iterator[str]:
        client = dead_keys.Redis(node, self.database)
        for key, possible in enumerate(self.possible):
            command, until = self.read.format(key=key), time.monotonic() + WAIT_SECONDS
            while not isinstance(reply := client.run(command)[0], list) and time.monotonic() < until:
                time.sleep(0.1)
            found = {int(str(value or 0).rstrip("p")) for value in reply} if isinstance(reply, list) else set()
            if len(found) != 1 or not found <= possible:
                yield f"{command} in database {self.database} gives {found or reply}, and should give one of {possible}"


class PlainClient:
    """Puts new keys by HTTP, and takes ids."""

    def __init__(self) -> None:
        self.unchecked: list[str] = []
        self.checked: list[str] = []
        self.ids: set[tuple[str, str]] = set()
        self.repeated: list[str] = []

    def run(self, node: nodes.Node) -> None:
        with contextlib.closing(http.client.HTTPConnection(node.host, node.port, timeout=WAIT_SECONDS)) as connection:
            for scheme in itertools.cycle(["snowflake", "ticket"]):
                key = f"plain/{os.urandom(8).hex()}"
                if dead_keys.request(node, "PUT", key) == 204:
                    self.unchecked.append(key)
                connection.request("GET", f"/ids/{scheme}?count=200")
                taken = {(scheme, one) for one in json.load(connection.getresponse()).get("ids", [])}
                self.repeated += [f"the {scheme} id {one} was issued twice" for _, one in taken & self.ids]
                self.ids |= taken

    def check(self, node: nodes.Node, everything: bool) -> list[str]:
        keys, self.checked, self.unchecked = self.unchecked, self.checked + self.unchecked, []
        statuses = ((key, dead_keys.request(node, "GET", key)) for key in (self.checked if everything else keys))
        return self.repeated + [f"GET {key} gives {status}" for key, status in statuses if status != 200]


def writers_of(seed: int) -> list[Writer]:
    kinds = [
        ("SET text:{key} {number}{padding}", "MGET text:{key}"),
        ("MSET left:{key} {number} right:{key} {number}", "MGET left:{key} right:{key}"),
        ("HSET hash:{key} large {number}{padding} small {number}", "HMGET hash:{key} large small"),
    ]
    pairs = itertools.product((0, STRONG_DATABASE), kinds)
    return [Writer(database, write, read, seed + at) for at, (database, (write, read)) in enumerate(pairs)]


def start_client(run: Callable[[nodes.Node], None], node: nodes.Node) -> threading.Thread:
    def until_the_cut() -> None:
        with contextlib.suppress(OSError, IndexError, http.client.HTTPException):
            run(node)

    thread = threading.Thread(target=until_the_cut, daemon=True)
    thread.start()
    return thread


def power_on(cluster: list[nodes.Node], disks: list[Disk]) -> None:
    for node, disk in zip(cluster, disks, strict=True):
        disk.mount()
        node.start()
    for node in cluster:
        asyncio.run(node.wait_ready())


def power_off(cluster: list[nodes.Node], disks: list[Disk]) -> None:
    # A killed process acknowledges nothing more, so the disks need not wait for its end.
    processes = [node.process for node in cluster if node.process]
    for process in processes:
        process.kill()
    for disk in disks:
        disk.lose_power()
    for process in processes:
        process.wait()
    for disk in disks:
        disk.unmount()


def wait_until(condition: Callable[[], bool], what: str) -> None:
    until = time.monotonic() + WAIT_SECONDS
    while not condition():
        if time.monotonic() > until:
            raise SystemExit(f"Waited {WAIT_SECONDS} s in vain for {what}.")
        time.sleep(0.001)


def await_progress(writers: list[Writer], plain: PlainClient) -> None:
    goals, ids = [writer.acknowledged + WRITES_MIN for writer in writers], len(plain.ids)
    wait_until(lambda: all(writer.acknowledged >= goal for writer, goal in zip(writers, goals, strict=True)), "the commands")
    wait_until(lambda: len(plain.unchecked) > 0 and len(plain.ids) > ids, "puts and ids")


def cut_repeatedly(cluster: list[nodes.Node], disks: list[Disk], cuts: int, seed: int) -> None:
    chance, writers, plain = random.Random(seed), writers_of(seed), PlainClient()
    power_on(cluster, disks)
    for cut in range(1, cuts + 1):
        threads = [start_client(run, chance.choice(cluster)) for run in [*(writer.run for writer in writers), plain.run]]
        await_progress(writers, plain)
        for writer in writers:
            writer.is_stopping = cut % 2 == 1 and writer.is_always_synced()
        time.sleep(chance.uniform(0.2, 2))
        if cut % 2 == 0:
            wait_until(lambda: any(disk.is_compacting() for disk in disks), "a compaction")
        power_off(cluster, disks)
        for thread in threads:
            thread.join()
        power_on(cluster, disks)
        failures = [failure for writer in writers for failure in writer.check(chance.choice(cluster))]
        failures += plain.check(chance.choice(cluster), everything=cut == cuts)
        failures += [line for node in cluster for line in node.lines() if OUTDATED_EVENT in line]
        commands = sum(writer.acknowledged for writer in writers)
        print(f"Cut {cut}: {commands} commands, {len(plain.checked)} puts, {len(plain.ids)} ids", flush=True)
        if failures:
            raise SystemExit("\n".join([f"{len(failures)} failures:", *failures[:20]]))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--cuts", type=int, default=20)
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 30))
    parser.add_argument("--port", type=int, default=17400, help="the first HTTP port")
    parser.add_argument("--server", default=dead_keys.SERVER)
    options, settings = parser.parse_known_args()
    data = tempfile.mkdtemp(prefix="akkakv-power-")
    print(f"Seed {options.seed}. The disks and logs of a failed run stay in {data}.", flush=True)
    cluster = [nodes.Node(number, options.server, data, options.port, ("127.0.0.1",) * options.nodes) for number in range(options.nodes)]
    disks = [Disk(node.directory) for node in cluster]
    for node in cluster:
        node.command[node.command.index(node.directory)] += "/data"
        node.command += [*SETTINGS, f"--Node:RedisListen={node.host}:{node.port + dead_keys.REDIS_OFFSET}", *settings]
    try:
        cut_repeatedly(cluster, disks, options.cuts, options.seed)
    finally:
        nodes.stop_all(cluster)
        for disk in disks:
            disk.unmount()
    shutil.rmtree(data)
    print("Passed.")


if __name__ == "__main__":
    main()
