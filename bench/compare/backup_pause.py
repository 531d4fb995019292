#!/usr/bin/env python3
"""Measures how long a backup holds the writes of three distant nodes, also when its command is killed during the pause.

    dotnet build AkkaKv.sln -c Release
    python3 bench/compare/backup_pause.py
    python3 bench/compare/backup_pause.py --follow

A write with W = 1 needs no other node, so its latency shows the pause.

With --follow it measures what a continuous backup costs the writers, in four minutes. Two local clusters take turns under the
same load, and one of them has a follower. Its turn lasts for three whole intervals, with their pauses, copies and compactions.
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
from collections import Counter

import compare
import servers
from whole_store import BUILT_CLI

NODES = 3
ROUNDS = 3
ROUND_TRIP_SECONDS = 0.1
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


def wait_for_instants(backups: pathlib.Path, instants: int) -> None:
    for _ in range(instants):
        before, until = bytes_in(backups, "*/instants"), time.monotonic() + PATIENCE_SECONDS
        while bytes_in(backups, "*/instants") == before:
            if time.monotonic() > until:
                raise SystemExit("The measurement is void: the follower adds no instant.")
            time.sleep(0.05)


def read_counters(redis: servers.Redis, follower: int, backups: pathlib.Path) -> Counter[str]:
    """Processor times are in ticks. That of the machine leaves out what its neighbours have taken."""
    user, nice, system, _, _, hard, soft = map(int, pathlib.Path("/proc/stat").read_text().split()[1:8])
    return Counter(
        writes=int(redis("INFO", "stats").decode().partition("total_commands_processed:")[2].split()[0]),
        millis=time.monotonic_ns() // 10**6,
        machine=user + nice + system + hard + soft,
        follower=sum(map(int, pathlib.Path(f"/proc/{follower}/stat").read_text().split()[13:15])),
        folder=bytes_in(backups, "**/*"))


def run_turn(cluster: servers.Cluster, load: tuple[int, int], follower: int, backups: pathlib.Path, *, is_followed: bool) -> Counter[str]:
    """The start of a turn does not count, because the other cluster still compacts, and this one has nothing to compact yet."""
    port = cluster.resp.ports[0]
    command = ["redis-benchmark", *map(str, ["-p", port, "-t", "set", "-n", 10**9, "-r", 100_000, "-d", load[0], "-P", load[1]])]
    with servers.Redis(port) as redis, subprocess.Popen(command, stdout=subprocess.DEVNULL) as writers, contextlib.ExitStack() as stack:
        stack.callback(writers.kill)
        counters = []
        for instants, seconds in [(2, 10), (3, 15)]:
            if is_followed:
                wait_for_instants(backups, instants)
            else:
                time.sleep(seconds)
            counters.append(read_counters(redis, follower, backups))
        if writers.poll() is not None:
            raise SystemExit("The measurement is void: a write failed.")
        return counters[1] - counters[0]


def measure_follower() -> None:
    with servers.scratch_directory() as data, contextlib.ExitStack() as stack:
        plain, followed = (stack.enter_context(servers.Cluster(servers.BUILT_SERVER, f"{data}/{name}")) for name in ("plain", "followed"))
        backups = pathlib.Path(data, "backups")
        command = ["dotnet", BUILT_CLI, "backup", "follow", f"--to={backups}", f"--endpoint=http://127.0.0.1:{followed.http.ports[0]}"]
        follower = stack.enter_context(subprocess.Popen(command))
        stack.callback(follower.kill)
        wait_for_instants(backups, 1)
        servers.print_head("SET", "a second, before", "followed", "after", "cost, %", "more processor time for each, %",
                           "follower's share of it, %", "bytes of the folder for each")
        for load in LOADS:
            before, during, after = (run_turn(one, load, follower.pid, backups, is_followed=one is followed)
                                     for one in (plain, followed, plain))
            turns = (before, during, after, before + after)
            rates = [1000 * turn["writes"] / turn["millis"] for turn in turns]
            ticks = [turn["machine"] / turn["writes"] for turn in turns]
            servers.print_row(f"{load[0]} bytes, pipelines of {load[1]}", *rates[:3], 100 * (1 - rates[1] / rates[3]),
                              100 * (ticks[1] / ticks[3] - 1), 100 * during["follower"] / during["machine"],
                              during["folder"] / during["writes"])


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
