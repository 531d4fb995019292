"""The programs that a soak starts."""

import os
import pathlib
import signal
import subprocess
from collections.abc import Mapping, Sequence

PEER_OFFSET, AKKA_OFFSET, REDIS_OFFSET = 100, 200, 300
HOST = "127.0.0.1"
STOP_SECONDS = 60


class Process:
    """The kernel kills it when the thread that started it ends, so even a killed soak leaves none behind. Use the main thread."""

    def __init__(self, name: str, port: int, directory: pathlib.Path) -> None:
        self.name, self.port = name, port
        self.directory, self.log = directory / name, directory / f"{name}.log"
        self.is_expected_to_run = False
        self.incarnation = 0
        self._child: subprocess.Popen[bytes] | None = None

    @property
    def pid(self) -> int | None:
        return self._child.pid if self._child else None

    @property
    def exit_code(self) -> int | None:
        return self._child.poll() if self._child else None

    @property
    def group(self) -> int:
        """Each process has its own group id, by which the firewall knows its packets."""
        return self.port

    def start(self, command: Sequence[str], variables: Mapping[str, str]) -> None:
        prefix = ["setpriv", f"--regid={self.group}", "--keep-groups", "--pdeathsig=KILL"]
        environment = {**os.environ, "DOTNET_EnableDiagnostics": "0", **variables}
        with self.log.open("ab") as log:
            self._child = subprocess.Popen(
                [*prefix, *command], stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=environment, cwd=self.log.parent, process_group=0
            )
        self.is_expected_to_run = True
        self.on_started()

    def on_started(self) -> None:
        """All earlier connections are dead. The pid cannot tell that, because a node may start again within its process."""
        self.incarnation += 1

    def send(self, number: signal.Signals) -> None:
        if self._child:
            self._child.send_signal(number)

    def end(self, number: signal.Signals = signal.SIGKILL) -> int | None:
        self.is_expected_to_run = False
        self.send(number)
        return self._child.wait(STOP_SECONDS) if self._child else None
