"""Five nodes with TLS and logins, a sixth that joins and leaves, and the program with the persistent actors."""

import contextlib
import dataclasses
import functools
import http.client
import json
import os
import pathlib
import shutil
import signal
import ssl
import subprocess
import tempfile
import time
from collections.abc import Callable
from typing import Any

from .ledger import Condition
from .links import Destination
from .processes import HOST, PEER_OFFSET, REDIS_OFFSET, Process
from .recorder import Recorder

FOUNDERS = [f"node-{number}" for number in range(1, 6)]
HEAP_BYTES = 512 << 20
ACTORS_OFFSET = 50
OUTDATED_FOLDER = "outdated-"
PATIENCE_SECONDS, RECOVERY_SECONDS = 45, 600
# A restarted node issues no Snowflake ids for 3 s, and clients rest a node that has failed.
AFTERMATH_SECONDS = 5
# The soak wipes the first ticket server and resets the second.
ID_SETTINGS = ["--Ids:TicketPrimary=node-5", "--Ids:TicketStandby=node-4", f"--Ids:IncrementNodes={len(FOUNDERS) + 1}"]


class Stuck(Exception):
    """The schedule cannot continue."""


@dataclasses.dataclass
class Programs:
    server: pathlib.Path
    previous: pathlib.Path
    cli: pathlib.Path
    actors: pathlib.Path


@dataclasses.dataclass
class ClusterState:
    """It is saved before the step that it describes, so a continuation starts the right processes."""

    token: str = ""
    is_upgraded: bool = False
    has_finished_upgrade: bool = False
    # A founder that has lost its directory must join from then on.
    joiners: set[str] = dataclasses.field(default_factory=set)
    has_guest: bool = False


class Cluster:
    def __init__(self, directory: pathlib.Path, port: int, programs: Programs, settings: list[str], recorder: Recorder) -> None:
        self.directory, self.programs, self.settings, self.recorder = directory, programs, settings, recorder
        self.state: ClusterState = recorder.ledger.load("cluster", ClusterState())
        self.founders = [Process(name, port + at, directory) for at, name in enumerate(FOUNDERS)]
        self.guest = Process(f"node-{len(FOUNDERS) + 1}", port + len(FOUNDERS), directory)
        self.actors = Process("actors", port + ACTORS_OFFSET, directory)
        # The nodes that the clients know.
        self.serving = list(self.founders)
        self.certificates = directory / "certs"
        if not self.certificates.exists():
            self.command("cert", "init", f"{self.certificates}.new", "--nodes", str(len(FOUNDERS) + 2), is_local=True)
            os.rename(f"{self.certificates}.new", self.certificates)
        self.tls = ssl.create_default_context(cafile=self.certificates / "ca.crt")
        self._admin_tls = ssl.create_default_context(cafile=self.certificates / "ca.crt")
        self._admin_tls.load_cert_chain(self.certificates / "client.admin.pem")

    @property
    def nodes(self) -> list[Process]:
        return [*self.founders, self.guest] if self.state.has_guest else self.founders

    @property
    def is_whole(self) -> bool:
        now = time.time()
        return self.serving == self.founders and not self.recorder.timeline.fault_between(now, now)

    def destination(self) -> Destination:
        return Destination(lambda: self.serving, self.tls, self.state.token)

    def save(self) -> None:
        self.recorder.ledger.save("cluster", self.state)

    def start_all(self) -> None:
        for node in self.nodes:
            self.start(node)
        self.wait_until(lambda: all(map(self.is_ready, self.founders)), "the start of the nodes")
        if not self.state.token:
            self.command("user", "set", "soak", "--role", "readwrite")
            self.state.token = self.command("token", "create", "soak").strip()
            self.save()
        self.start(self.actors)
        self.await_recovery()
        self.await_actors(self.actors)

    def kill_all(self) -> None:
        for process in [self.actors, *self.founders, self.guest]:
            process.end()

    def start(self, process: Process) -> None:
        if process is self.actors:
            self.start_actors(process, self.founders)
            return
        if self.state.token and not process.directory.exists():
            self.state.joiners.add(process.name)
            self.save()
        if process.name in self.state.joiners:
            members = [member_flag(process), "--join", ",".join(url_of(node) for node in self.founders if node is not process)]
        else:
            members = [member_flag(node) for node in self.founders]
        program = self.programs.server if self.state.is_upgraded else self.programs.previous
        self.start_node(process, program, [*members, *ID_SETTINGS, f"--Ids:IncrementIndex={self.nodes.index(process)}"])

    def start_node(self, node: Process, program: pathlib.Path, arguments: list[str]) -> None:
        command = ["dotnet", str(program), "--node", node.name, "--data", str(node.directory), "--certs", str(self.certificates)]
        command += [f"--Node:RedisListen={HOST}:{node.port + REDIS_OFFSET}", *arguments, *self.settings]
        node.start(command, {"DOTNET_GCHeapHardLimit": f"{HEAP_BYTES:x}"})

    def start_actors(self, process: Process, nodes: list[Process]) -> None:
        variables = {
            "ConnectionStrings__AkkaKv": ",".join(map(url_of, nodes)),
            "AkkaKv__Client__Security__AuthorityFile": str(self.certificates / "ca.crt"),
            "AkkaKv__Client__Security__Token": self.state.token,
        }
        process.start(["dotnet", str(self.programs.actors), "--urls", f"http://{HOST}:{process.port}"], variables)

    def await_actors(self, process: Process) -> None:
        self.wait_until(lambda: bool(_get(http.client.HTTPConnection(HOST, process.port, timeout=2), "/ready")), process.name)

    def terminate(self, node: Process) -> None:
        try:
            code = node.end(signal.SIGTERM)
        except subprocess.TimeoutExpired as error:
            raise Stuck(f"{node.name} does not stop after SIGTERM") from error
        if code != 0:
            self.recorder.find(Condition.CRASH, f"{node.name} ended with exit code {code} after SIGTERM; see {node.log}")

    def discard(self, directory: pathlib.Path) -> None:
        """An interruption leaves the directory whole or absent."""
        trash = self.directory / "trash"
        shutil.rmtree(trash, ignore_errors=True)
        if directory.exists():
            shutil.rmtree(directory.rename(trash))

    def get(self, node: Process, path: str) -> dict[str, Any]:
        """Empty unless the node responds with 200."""
        return _get(http.client.HTTPSConnection(HOST, node.port, timeout=2, context=self._admin_tls), path)

    def is_ready(self, node: Process) -> bool:
        return bool(self.get(node, "/ready"))

    def status(self) -> dict[str, Any]:
        status: dict[str, Any] = {}

        def has_status() -> bool:
            status.update(self.get(self.founders[0], "/cluster/changes"))
            return bool(status)

        self.wait_until(has_status, "the cluster's status")
        return status

    def await_recovery(self) -> None:
        self.wait_until(lambda: self.status()["phase"] == "settled", "the change of the members")
        members = {member["name"] for member in self.status()["members"]}
        for node in (node for node in self.nodes if node.name in members):
            self.wait_until(functools.partial(self._is_filled, node), f"{node.name} to be ready without warnings")
        for node in (node for node in self.nodes if node.name in members):
            self.wait_until(functools.partial(self._is_in_step, node), f"{node.name} to reach all members, and to deliver its hints")

    def command(self, *arguments: str, at: Process | None = None, is_local: bool = False) -> str:
        """Runs the command line as the administrator, and returns its output."""
        variables = {
            "AKKAKV_ENDPOINTS": url_of(at or self.founders[0]),
            "AKKAKV_CA": str(self.certificates / "ca.crt"),
            "AKKAKV_CERT": str(self.certificates / "client.admin.pem"),
        }
        environment = {name: value for name, value in os.environ.items() if not name.startswith("AKKAKV_")}
        environment |= {"AKKAKV_CONFIG_DIR": str(self.directory / "profiles"), **({} if is_local else variables)}
        text, log_path = f"akkakv {' '.join(arguments)}", self.directory / "akkakv.log"
        with tempfile.TemporaryFile("w+") as output, log_path.open("a") as log:
            print(f"$ {text}", file=log, flush=True)
            line = ["setpriv", "--pdeathsig=KILL", "dotnet", str(self.programs.cli), *arguments]
            with subprocess.Popen(line, stdin=subprocess.DEVNULL, stdout=output, stderr=log, env=environment, process_group=0) as child:
                try:
                    self.wait_until(lambda: child.poll() is not None, f"'{text}'; see {log_path}")
                finally:
                    child.kill()
            output.seek(0)
            if child.returncode != 0:
                raise Stuck(f"'{text}' ended with exit code {child.returncode}; see {log_path}. {output.read()[-1000:]}")
            return output.read()

    def sleep(self, seconds: float) -> None:
        until = time.monotonic() + seconds
        while (left := until - time.monotonic()) > 0:
            self._revive()
            time.sleep(min(left, 0.1))

    def wait_until(self, condition: Callable[[], bool], what: str) -> None:
        began, has_told = time.monotonic(), False
        while not condition():
            if time.monotonic() > began + RECOVERY_SECONDS:
                raise Stuck(f"Waited {RECOVERY_SECONDS} s in vain for {what}. {self._describe_health()}")
            if time.monotonic() > began + PATIENCE_SECONDS and not has_told:
                self.recorder.tell(f"still waiting for {what}. {self._describe_health()}")
                has_told = True
            self.sleep(0.5)

    def _describe_health(self) -> str:
        healths = ((node.name, self.get(node, "/ready")) for node in self.nodes if node.is_expected_to_run)
        return " ".join(f"{name}: {health.get('warnings') or 'ready' if health else 'not ready'}." for name, health in healths)

    def _is_in_step(self, node: Process) -> bool:
        report = self.get(node, "/cluster/report")
        is_connected = report.get("isComplete", False) and all(member["reachable"] for member in report["members"])
        return is_connected and not any(hints["keys"] for hints in report["hints"])

    def _is_filled(self, node: Process) -> bool:
        health = self.get(node, "/ready")
        # That warning stays until the folder is deleted, which must wait for the recovery.
        return bool(health) and all(str(node.directory / OUTDATED_FOLDER) in warning for warning in health.get("warnings") or [])

    def _revive(self) -> None:
        crashed = next((one for one in [self.actors, *self.nodes] if one.is_expected_to_run and one.exit_code is not None), None)
        if crashed is None:
            return
        self.recorder.find(Condition.CRASH, f"{crashed.name} ended by itself with exit code {crashed.exit_code}; see {crashed.log}")
        if any(window.fault == "crash" and window.ended > time.time() for window in self.recorder.timeline.windows):
            raise Stuck("A process crashed before the cluster had recovered from the previous crash.")
        with self.recorder.fault("crash"):
            self.start(crashed)
            if crashed is self.actors:
                self.await_actors(crashed)
            else:
                self.wait_until(lambda: self.is_ready(crashed), f"{crashed.name} after its crash")
            self.sleep(AFTERMATH_SECONDS)


def url_of(node: Process) -> str:
    return f"https://{HOST}:{node.port}"


def member_flag(node: Process) -> str:
    return f"--member=name={node.name},endpoint={HOST}:{node.port + PEER_OFFSET},http={url_of(node)}"


def _get(connection: http.client.HTTPConnection, path: str) -> dict[str, Any]:
    with contextlib.closing(connection), contextlib.suppress(OSError, http.client.HTTPException):
        connection.request("GET", path)
        response = connection.getresponse()
        if response.status == 200:
            return dict(json.load(response))
    return {}
