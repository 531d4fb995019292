"""bench/AkkaKv.Client.Benchmarks as a process that takes commands."""

import asyncio
import contextlib
import json
import subprocess
from typing import Any

HANG_SECONDS = 300
STOP_SECONDS = 30


class ClientProcess(contextlib.AbstractContextManager["ClientProcess"]):
    """It ends with its input."""

    def __init__(self, root: str, arguments: list[str], name: str = "the client") -> None:
        self.name = name
        program = f"{root}/bench/AkkaKv.Client.Benchmarks/bin/Release/net11.0/AkkaKv.Client.Benchmarks.dll"
        self.process = subprocess.Popen(["dotnet", program, *arguments], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def __exit__(self, *_: object) -> None:
        try:
            self.process.communicate(timeout=STOP_SECONDS)
        finally:
            self.process.kill()

    async def run(self, command: str, number: int = 0) -> Any:
        assert self.process.stdout is not None
        print(command, number, file=self.process.stdin, flush=True)
        try:
            return json.loads(await asyncio.wait_for(asyncio.to_thread(self.process.stdout.readline), HANG_SECONDS))
        except (TimeoutError, ValueError):
            self.process.kill()
            raise SystemExit(f"FAILED: {self.name} hangs or has ended in '{command}'") from None
