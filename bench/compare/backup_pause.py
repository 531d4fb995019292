#!/usr/bin/env python3
"""Measures how long a backup holds the writes of three distant nodes, also when its command is killed during the pause.

    dotnet build AkkaKv.sln -c Release
    python3 bench/compare/backup_pause.py

A write with W = 1 needs no other node, so its latency shows the pause.
"""

import asyncio
import contextlib
import http.client
import statistics
import subprocess
import threading
import time

import compare
import listings
import servers

NODES = 3
ROUNDS = 3
ROUND_TRIP_SECONDS = 0.1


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
    command = ["dotnet", listings.BUILT_CLI, "backup", "create", "--instant", f"--to={data}/backups", f"--endpoint=http://127.0.0.1:{port}"]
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


def main() -> None:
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
    main()
