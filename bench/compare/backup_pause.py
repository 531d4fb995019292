#!/usr/bin/env python3
"""Measures how long a backup holds the writes of three distant nodes, also when its command is killed during the pause.

    dotnet build AkkaKv.sln -c Release
    python3 bench/compare/backup_pause.py
    python3 bench/compare/backup_pause.py --follow

A write with W = 1 needs no other node, so its latency shows the pause.

With --follow it measures what a continuous backup costs the writers, in three minutes. Two local clusters take turns under the
same load, and one of them has a follower. Each of its turns lasts from one instant to the next, so it includes the whole copy.
"""

import argparse
import asyncio
import contextlib
import http.client
import pathlib
import statistics
import subprocess
import threading
import time
from collections.abc import Callable

import compare
import servers
from whole_store import BUILT_CLI

NODES = 3
ROUNDS = 3
ROUND_TRIP_SECONDS = 0.1
# Less than the follower's interval of ten seconds, so that the next turn can begin with an instant.
PLAIN_TURN_SECONDS = 7
PATIENCE_SECONDS = 60
# The bytes of a value, and the requests in a pipeline.
LOADS = [(100, 1), (1000, 16)]


async def delay(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    loop = asyncio.get_running_loop()
    with contextlib.suppress(OSError):
        while data := await reader.read(1 << 16):
            loop.call_later(ROUND_TRIP_SECONDS / 2, writer.write, data)
    loop.call_later(ROUND_TRIP_SECONDS, writer.close)


async def proxy(port: int, target: int) -> None:
    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError):
            replies, requests = await asyncio.open_connection("127.0.0.1", target)
            await asyncio.gather(delay(reader, requests), delay(replies, writer))

    await (await asyncio.start_server(serve, "127.0.0.1", port)).serve_forever()


def start_nodes(stack: contextlib.ExitStack, data: str) -> int:
    """Returns the first HTTP port."""
    port: int = compare.free_ports(130)
    members = [f"--member=name=n{n},endpoint=127.0.0.1:{port + 10 + n},http=http://127.0.0.1:{port + n}" for n in range(NODES)]
    for n in range(NODES):
        threading.Thread(target=asyncio.run, args=[proxy(port + 10 + n, port + 20 + n)], daemon=True).start()
        command = ["dotnet", servers.BUILT_SERVER, f"--node=n{n}", f"--data={data}/n{n}", *members, "--Cluster:Partitions=16",
                   f"--Node:PeerListen=127.0.0.1:{port + 20 + n}"]
        stack.callback(stack.enter_context(subprocess.Popen(command, stdout=subprocess.DEVNULL)).kill)
    subprocess.run(["curl", "-fs", "--retry", "60", "--retry-delay", "1", "--retry-all-errors", "--fail-early",
                    f"http://127.0.0.1:[{port}-{port + NODES - 1}]/ready"], check=True, capture_output=True)
    return port


def write(connection: http.client.HTTPConnection) -> float:
    began = time.perf_counter()
    connection.request("PUT", f"/kv/b/{began}?w=1", b"v")
    response = connection.getresponse()
    if (text := response.read()) or response.status != 204:
        raise SystemExit(f"A write failed: {text!r}")
    return time.perf_counter() - began


def slowest_write(port: int, data: str, *, kills: bool) -> float:
    connection, slowest = http.client.HTTPConnection("127.0.0.1", port + 1, timeout=60), 0.0
    command = ["dotnet", BUILT_CLI, "backup", "create", "--instant", f"--to={data}/backups", f"--endpoint=http://127.0.0.1:{port}"]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as backup:
        while backup.poll() is None:
            killer = threading.Timer(0.6 * ROUND_TRIP_SECONDS, backup.kill)
            if kills:
                killer.start()
            slowest = max(slowest, write(connection))
            killer.cancel()
            time.sleep(0.005)
    if backup.returncode != (-9 if kills else 0):
        raise SystemExit(f"The measurement is void: the backup ended with {backup.returncode}.")
    return slowest


def bytes_in(folder: pathlib.Path, pattern: str) -> int:
    return sum(file.stat().st_size for file in folder.glob(pattern))


def wait_for_instant(backups: pathlib.Path) -> None:
    before, until = bytes_in(backups, "*/instants"), time.monotonic() + PATIENCE_SECONDS
    while bytes_in(backups, "*/instants") == before:
        if time.monotonic() > until:
            raise SystemExit("The measurement is void: the follower adds no instant.")
        time.sleep(0.02)


def writes_in_turn(cluster: servers.Cluster, load: tuple[int, int], wait: Callable[[], None]) -> tuple[int, float]:
    """Returns the number of SETs, and the seconds. An error reply ends redis-benchmark."""
    port = cluster.resp.ports[0]
    command = ["redis-benchmark", *map(str, ["-p", port, "-t", "set", "-n", 10**9, "-r", 100_000, "-d", load[0], "-P", load[1]])]
    with servers.Redis(port) as redis:
        def count() -> int:
            return int(redis("INFO", "stats").decode().partition("total_commands_processed:")[2].split()[0])

        before, began = count(), time.monotonic()
        with subprocess.Popen(command, stdout=subprocess.DEVNULL) as writers, contextlib.ExitStack() as stack:
            stack.callback(writers.kill)
            wait()
            if writers.poll() is not None:
                raise SystemExit("The measurement is void: a write failed.")
            return count() - before, time.monotonic() - began


def measure_follower() -> None:
    with servers.scratch_directory() as data, contextlib.ExitStack() as stack:
        plain, followed = (stack.enter_context(servers.Cluster(servers.BUILT_SERVER, f"{data}/{name}")) for name in ("plain", "followed"))
        backups = pathlib.Path(data, "backups")
        command = ["dotnet", BUILT_CLI, "backup", "follow", f"--to={backups}",
                   f"--endpoint=http://127.0.0.1:{followed.http.ports[0]}"]
        stack.callback(stack.enter_context(subprocess.Popen(command)).kill)
        for cluster in (plain, followed):
            writes_in_turn(cluster, LOADS[0], lambda: time.sleep(PLAIN_TURN_SECONDS))
        servers.print_head("SET", "a second", "with a follower", "cost, %", "bytes of the folder for each")
        for load in LOADS:
            rates, costs, written, size = [], [], 0, 0
            for _ in range(ROUNDS):
                wait_for_instant(backups)
                size -= bytes_in(backups, "**/*")
                writes, seconds = writes_in_turn(followed, load, lambda: wait_for_instant(backups))
                plain_writes, plain_seconds = writes_in_turn(plain, load, lambda: time.sleep(PLAIN_TURN_SECONDS))
                written, size = written + writes, size + bytes_in(backups, "**/*")
                rates.append((plain_writes / plain_seconds, writes / seconds))
                costs.append(100 * (1 - rates[-1][1] / rates[-1][0]))
            without, with_follower = (statistics.median(column) for column in zip(*rates, strict=True))
            cost = f"{statistics.median(costs):.1f} ({min(costs):.1f} to {max(costs):.1f})"
            servers.print_row(f"{load[0]} bytes, pipelines of {load[1]}", without, with_follower, cost, size / written)


def measure_pause() -> None:
    with servers.scratch_directory() as data, contextlib.ExitStack() as stack:
        port = start_nodes(stack, data)
        for _ in range(2):
            slowest_write(port, data, kills=False)
        times = [slowest_write(port, data, kills=False) for _ in range(ROUNDS)]
        killed = slowest_write(port, data, kills=True)
        servers.print_head("Backup", "slowest write, ms", "round trips")
        for name, seconds in [("median", statistics.median(times)), ("worst", max(times)), ("killed", killed)]:
            servers.print_row(name, 1000 * seconds, seconds / ROUND_TRIP_SECONDS)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--follow", action="store_true", help="measure a continuous backup")
    (measure_follower if parser.parse_args().follow else measure_pause)()
