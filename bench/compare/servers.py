"""A local cluster of one build of the server, and a small Redis client, for ratios.py and large_values.py."""

import contextlib
import pathlib
import signal
import socket
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence
from typing import Any

import compare

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILT_SERVER = f"{ROOT}/src/AkkaKv.Server/bin/Release/net11.0/AkkaKv.Server.dll"
READY_SECONDS = 90


class RedisError(Exception):
    """An error reply."""


class Redis(contextlib.AbstractContextManager["Redis"]):
    def __init__(self, port: int) -> None:
        self.connection = socket.create_connection(("127.0.0.1", port), timeout=60)
        self.replies = self.connection.makefile("rb")

    def __exit__(self, *_: object) -> None:
        self.replies.close()
        self.connection.close()

    def __call__(self, *command: object) -> Any:
        parts = [part if isinstance(part, bytes) else str(part).encode() for part in command]
        self.connection.sendall(b"*%d\r\n" % len(parts) + b"".join(b"$%d\r\n%s\r\n" % (len(part), part) for part in parts))
        return self.read()

    def read(self) -> Any:
        line = self.replies.readline()
        kind, text = line[:1], line[1:-2]
        if kind in (b"-", b""):
            raise RedisError(text.decode() or "the connection was closed")
        if kind == b"+":
            return text
        number = int(text)
        if kind == b":":
            return number
        if number < 0:
            return None
        return self.replies.read(number + 2)[:-2] if kind == b"$" else [self.read() for _ in range(number)]


class Cluster(contextlib.AbstractContextManager["Cluster"]):
    """The server is the path of AkkaKv.Server.dll, or that of an installed akkakv-server."""

    def __init__(self, server: str, data: str, nodes: int = 3, settings: Sequence[str] = (), variables: Sequence[str] = ()) -> None:
        port = compare.free_ports(120)
        self.data = data
        self.resp = compare.System("redis", [f"redis://127.0.0.1:{port + 5 + node}" for node in range(nodes)], ["--w", "1"])
        self.http = compare.System("akkakv", [f"http://127.0.0.1:{port + node}" for node in range(nodes)])
        self.command = ["env", *variables, *(["dotnet"] if server.endswith(".dll") else []), server, f"--nodes={nodes}", f"--data={data}",
                        f"--http-port={port}", f"--redis-port={port + 5}", f"--peer-port={port + 10}", *settings]

    def __enter__(self) -> "Cluster":
        self.resp.start(self.command, f"{self.data}.log")
        with contextlib.ExitStack() as failure:
            failure.callback(self.resp.stop)
            until = time.monotonic() + READY_SECONDS
            while not self.serves():
                if time.monotonic() > until or self.resp.processes[-1].poll() is not None:
                    raise SystemExit(f"The cluster does not serve:\n{self.log()}")
                time.sleep(0.1)
            failure.pop_all()
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        if failure is not None:
            print(self.log(), file=sys.stderr)
        self.resp.stop()

    def log(self) -> str:
        return pathlib.Path(f"{self.data}.log").read_text(encoding="utf-8")[-4000:]

    def serves(self) -> bool:
        if "AkkaKv is ready" not in self.log():
            return False
        try:
            with Redis(self.resp.ports[0]) as redis:
                return all(redis("INCR", f"ready-{key}") for key in range(8))
        except (OSError, RedisError):
            return False

    def info(self, name: str) -> int:
        """The sum of a figure of the memory over the nodes. The other sections of INFO would count all keys."""
        total = 0
        for port in self.resp.ports:
            with Redis(port) as redis:
                total += int(redis("INFO", "memory").decode().partition(f"\n{name}:")[2].split()[0])
        return total


@contextlib.contextmanager
def scratch_directory() -> Iterator[str]:
    """From here on SIGTERM unwinds the program too, so that it stops its servers."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with tempfile.TemporaryDirectory(prefix="akkakv-bench-") as data:
        yield data


def print_head(*titles: str) -> None:
    print(f"\n| {' | '.join(titles)} |\n|---|{'---:|' * (len(titles) - 1)}")


def print_row(*cells: str | float) -> None:
    texts = [cell if isinstance(cell, str) else f"{cell:,.0f}" if cell >= 100 else f"{cell:.2f}" for cell in cells]
    print(f"| {' | '.join(texts)} |", flush=True)
