"""Measures Redis commands of two builds in turns, three nodes each, and then the gap after a kill. It needs redis-benchmark.

    python3 bench/compare/ordered.py BASE/AkkaKv.Server.dll THIS/AkkaKv.Server.dll
"""

import argparse
import os
import signal
import socket
import statistics
import subprocess
import tempfile
import time

import compare


def start(server: str, data: str) -> compare.System:
    port = compare.free_ports(320)
    system = compare.System("redis", [f"redis://127.0.0.1:{port + 5 + node}" for node in range(3)])
    ports = [f"--http-port={port}", f"--peer-port={port + 100}", f"--redis-port={port + 5}"]
    system.start(["dotnet", server, *ports, "--data", data], f"{data}.log")
    return system


def seconds_until_served(port: int) -> float:
    """Increments keys of all primaries until none of them gets an error."""
    keys, began = 32, time.monotonic()
    while time.monotonic() - began < 60:
        try:
            with socket.create_connection(("127.0.0.1", port), timeout=10) as connection, connection.makefile("rb") as replies:
                connection.sendall(b"".join(b"incr gap-%d\r\n" % key for key in range(keys)))
                if {replies.readline()[:1] for _ in range(keys)} == {b":"}:
                    return time.monotonic() - began
        except OSError:
            pass
        time.sleep(0.02)
    raise SystemExit(f"The node at port {port} did not serve within a minute.")


def rate(system: compare.System, command: str, pipeline: int, requests: int) -> float:
    """Commands a second on 10,000 keys, through 16 connections to each node."""
    load = ["redis-benchmark", "-t", command, "-P", str(pipeline), "-n", str(requests), "-c", "16", "-d", "100", "-r", "10000", "-q"]
    began = time.monotonic()
    clients = [subprocess.Popen([*load, "-p", str(port)], stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) for port in system.ports]
    for client in clients:
        errors = client.communicate(timeout=120)[1]
        if client.returncode != 0:
            raise SystemExit(f"{command} has failed: {errors.decode()}")
    return len(clients) * requests / (time.monotonic() - began)


def measure(systems: list[compare.System], rounds: int, requests: int) -> None:
    print("| command | pipeline | base /s | this /s | this ÷ base |\n|---|---:|---:|---:|---:|")
    for command in ("set", "get", "incr"):
        for system in systems:
            rate(system, command, 4, 5 * requests)
        for pipeline in (1, 16):
            rates = [[rate(system, command, pipeline, requests) for system in systems] for _ in range(rounds)]
            base, this = (statistics.median(each) for each in zip(*rates, strict=True))
            print(f"| {command.upper()} | {pipeline} | {base:,.0f} | {this:,.0f} | {this / base:.2f} |", flush=True)
    for name, system in zip(("base", "this"), systems, strict=True):
        seconds_until_served(system.ports[0])
        os.kill(max(map(int, subprocess.check_output(["pgrep", "-P", str(system.processes[0].pid)]).split())), signal.SIGKILL)
        print(f"Gap after a kill, {name}: {seconds_until_served(system.ports[0]):.2f} s")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("servers", nargs=2)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--requests", type=int, default=6000, help="through each node in a round")
    options = parser.parse_args()
    systems: list[compare.System] = []
    with tempfile.TemporaryDirectory(prefix="akkakv-ordered-") as data:
        try:
            for server in options.servers:
                systems.append(start(server, f"{data}/{len(systems)}"))
                for port in systems[-1].ports:
                    seconds_until_served(port)
            measure(systems, options.rounds, options.requests)
        finally:
            for system in systems:
                system.stop()


if __name__ == "__main__":
    main()
