"""The faults of one hour. Each can run again from its beginning after an interruption."""

import contextlib
import random
import signal
import subprocess
from collections.abc import Callable, Iterator
from typing import NamedTuple

from . import firewall
from .cluster import AFTERMATH_SECONDS, OUTDATED_FOLDER, Cluster, Stuck
from .pace import Pace
from .processes import Process

ABSENCE_MINUTES = 12
# The others notice a death within 4 s, and a transaction that it has hit ends within 20 s.
DETECTION_SECONDS = 25
OUTDATED_EVENT = b" warning 1023 "


class Step(NamedTuple):
    minute: float
    name: str
    run: Callable[[], None]


class Faults:
    def __init__(self, cluster: Cluster, pace: Pace, back_up: Callable[[], None]) -> None:
        self.cluster, self.recorder, self.pace, self.back_up = cluster, cluster.recorder, pace, back_up
        self.snapshot = cluster.directory / "snapshot"

    def schedule(self) -> list[Step]:
        """Each hour has the same faults on the same nodes, so that hours can be compared.

        After the upgrade the first node is only paused and cut off, because a leak shows in a process that lives long.
        """
        first, second, third, fourth, fifth = self.cluster.founders
        return [
            Step(1, "upgrade", self.upgrade),
            Step(5, "kill node-2", lambda: self.kill(second)),
            Step(7, "snapshot of node-4", lambda: self.take_snapshot(fourth)),
            Step(9, "pause node-1", lambda: self.pause(first)),
            Step(11, "cut off node-1", lambda: self.cut([first], [second, third, fourth, fifth])),
            Step(14, "kill node-5", lambda: self.kill(fifth)),
            Step(16, "backup and trial restore", self.back_up),
            Step(20, "split two from three", lambda: self.cut([second, fourth], [first, third, fifth])),
            Step(23, "long absence of node-3", lambda: self.stay_away(third)),
            Step(42, "wipe node-5", lambda: self.wipe(fifth)),
            Step(45, "cut one link", lambda: self.cut([second], [third])),
            Step(47, "reset node-4 to its snapshot", lambda: self.reset(fourth)),
            Step(51, "join node-6", self.join),
            Step(55, "leave node-6", self.leave),
        ]

    def upgrade(self) -> None:
        """One full stop. Only the first hour has nodes of the previous release."""
        cluster = self.cluster
        if cluster.state.has_finished_upgrade:
            return
        with self._fault("upgrade"):
            if not cluster.state.is_upgraded:
                cluster.await_recovery()
                for node in cluster.founders:
                    cluster.terminate(node)
                cluster.state.is_upgraded = True
                cluster.save()
                for node in cluster.founders:
                    cluster.start(node)
            cluster.wait_until(lambda: (formats := cluster.status()["formats"])["level"] == formats["newest"], "the new format level")
            cluster.command("cluster", "without-majority", "refuse")
            cluster.state.has_finished_upgrade = True
            cluster.save()

    def kill(self, node: Process) -> None:
        with self._fault("kill"):
            node.end()
            self.cluster.sleep(random.uniform(0, 5))
            self.cluster.start(node)

    def pause(self, node: Process) -> None:
        with self._fault("pause"), _paused(node):
            self.cluster.sleep(random.uniform(3, 12))

    def cut(self, one_side: list[Process], other_side: list[Process]) -> None:
        with self._fault("cut"), firewall.cut(one_side, other_side):
            self.cluster.sleep(random.uniform(6, max(10, self.pace.minute_seconds / 2)))

    def stay_away(self, node: Process) -> None:
        """For longer than dead keys are kept. No request may fail between the detection and the return."""
        cluster = self.cluster
        with self.recorder.fault("absence"):
            node.end()
            cluster.serving = [other for other in cluster.founders if other is not node]
            cluster.sleep(DETECTION_SECONDS)
        cluster.sleep(ABSENCE_MINUTES * self.pace.minute_seconds)
        with self._fault("absence"):
            cluster.start(node)
            self._await_ready(node)
            cluster.serving = list(cluster.founders)

    def wipe(self, node: Process) -> None:
        with self._fault("wipe"):
            node.end()
            self.cluster.discard(node.directory)
            self.cluster.start(node)

    def take_snapshot(self, node: Process) -> None:
        self.cluster.discard(self.snapshot)
        self.recorder.ledger.save("log bytes at the snapshot", node.log.stat().st_size)
        with self._fault("pause"), _paused(node):
            subprocess.run(["cp", "--archive", node.directory, self.snapshot], check=True)

    def reset(self, node: Process) -> None:
        def has_noticed() -> bool:
            return OUTDATED_EVENT in node.log.read_bytes()[self.recorder.ledger.load("log bytes at the snapshot"):]

        with self._fault("reset"):
            if self.snapshot.exists():
                node.end()
                self.cluster.discard(node.directory)
                self.snapshot.rename(node.directory)
                self.cluster.start(node)
            self.cluster.wait_until(has_noticed, f"{node.name} to notice that its disk is old")
            self.cluster.await_recovery()
            # The node has accepted connections before it noticed, and has then started again by itself.
            node.on_started()
            self.cluster.command("repair", "--node", node.name)
            for folder in node.directory.glob(f"{OUTDATED_FOLDER}*"):
                self.cluster.discard(folder)

    def join(self) -> None:
        cluster, guest = self.cluster, self.cluster.guest
        with self._fault("join"):
            if not cluster.state.has_guest:
                cluster.discard(guest.directory)
                cluster.state.has_guest = True
                cluster.start(guest)
            if not self._has_guest_as_member():
                cluster.wait_until(lambda: bool(cluster.status()["staged"]), "the staged join")
                self._commit(has_guest=True)
            self._await_ready(guest)
            cluster.serving = list(cluster.nodes)

    def leave(self) -> None:
        cluster, guest = self.cluster, self.cluster.guest
        with self._fault("leave"):
            cluster.serving = list(cluster.founders)
            if self._has_guest_as_member():
                if not cluster.status()["staged"]:
                    cluster.command("cluster", "leave", guest.name)
                self._commit(has_guest=False)
            if cluster.state.has_guest:
                cluster.state.has_guest = False
                cluster.save()
                cluster.terminate(guest)

    def _has_guest_as_member(self) -> bool:
        return any(member["name"] == self.cluster.guest.name for member in self.cluster.status()["members"])

    def _commit(self, has_guest: bool) -> None:
        self.cluster.command("cluster", "commit", "--wait")
        if self._has_guest_as_member() != has_guest:
            raise Stuck(f"The commit has ended, but the members are {self.cluster.status()['members']}.")

    def _await_ready(self, node: Process) -> None:
        self.cluster.wait_until(lambda: self.cluster.is_ready(node), f"{node.name} to be ready")

    @contextlib.contextmanager
    def _fault(self, name: str) -> Iterator[None]:
        with self.recorder.fault(name):
            yield
            self.cluster.await_recovery()
            self.cluster.sleep(AFTERMATH_SECONDS)


@contextlib.contextmanager
def _paused(node: Process) -> Iterator[None]:
    node.send(signal.SIGSTOP)
    try:
        yield
    finally:
        node.send(signal.SIGCONT)
