"""Runs the workloads, each client on a thread of its own."""

import contextlib
import functools
import random
import threading
import time
import traceback
from collections.abc import Callable
from typing import Any

from .cluster import Cluster
from .ledger import Condition
from .links import Destination, Failed, WrongReply
from .workloads.actors import Actors
from .workloads.carts import Carts
from .workloads.commands import Counters, Queues, Transfers
from .workloads.idle import IdleConnections
from .workloads.ids import NodeIds, ProgramIds
from .workloads.locks import Locks
from .workloads.merged_counters import MergedCounters
from .workloads.sessions import Sessions
from .workloads.workload import Target, Workload

ORDINARY, STRONG = 0, 16
AUDIT_FAILURES_MAX = 10
# The rate rises from this share, because new processes spend most of two cores on compiling their code.
FIRST_SHARE, RAMP_SECONDS = 0.25, 120


class Load:
    def __init__(self, cluster: Cluster, factor: float, idle: int) -> None:
        self.recorder, self.factor = cluster.recorder, factor
        self.target = Target(cluster.destination(), Destination([cluster.actors].copy))
        self.sessions = Sessions("sessions", cluster, ORDINARY)
        self.counters = Counters("counters", cluster, ORDINARY)
        self.ids = NodeIds("ids of nodes", cluster)
        self.workloads: list[Workload[Any]] = [
            self.sessions,
            Sessions("strong sessions", cluster, STRONG),
            Carts("carts", cluster),
            Queues("job queues", cluster, ORDINARY),
            Transfers("transfers", cluster, ORDINARY),
            Transfers("strong transfers", cluster, STRONG),
            self.counters,
            Counters("strong counters", cluster, STRONG),
            MergedCounters("merged counters", cluster),
            Actors("actors 1", cluster),
            Actors("actors 2", cluster),
            Locks("locks", cluster),
            self.ids,
            ProgramIds("ids of a program", cluster),
            IdleConnections("idle connections", cluster, idle),
        ]
        self._stop = threading.Event()
        self._threads: list[threading.Thread] = []

    def start(self) -> None:
        self._run_threads([functools.partial(self._run, workload) for workload in self.workloads for _ in range(workload.clients)])

    def ask_to_stop(self) -> None:
        self._stop.set()

    def join(self) -> None:
        for thread in self._threads:
            thread.join()

    def audit(self) -> None:
        self._stop.clear()
        self._run_threads([functools.partial(self._audit, workload) for workload in self.workloads])
        self.join()

    def _run_threads(self, jobs: list[Callable[[], None]]) -> None:
        self._threads = [threading.Thread(target=job, daemon=True) for job in jobs]
        for thread in self._threads:
            thread.start()

    def _run(self, workload: Workload[Any]) -> None:
        with contextlib.closing(workload.connect(self.target)) as link:
            due = began = time.monotonic()
            while not self._stop.wait(max(0, due - time.monotonic())):
                share = min(1, FIRST_SHARE + (time.monotonic() - began) / RAMP_SECONDS)
                due = time.monotonic() + random.uniform(0, 2 / (share * self.factor * workload.steps_per_second))
                self._attempt(workload, functools.partial(workload.step, link))

    def _audit(self, workload: Workload[Any]) -> None:
        workload.condition, failures = Condition.LOST_WRITE, 0
        with contextlib.closing(workload.connect(self.target)) as link:
            for read in workload.audit(link):
                failures += not self._attempt(workload, read)
                if self._stop.is_set() or failures > AUDIT_FAILURES_MAX:
                    return

    def _attempt(self, workload: Workload[Any], work: Callable[[], object]) -> bool:
        try:
            work()
        except WrongReply as wrong:
            self.recorder.find(Condition.WRONG_REPLY, f"{workload.name}: {wrong}")
        except Failed:
            # The link has recorded it.
            return False
        except Exception:
            self.recorder.find(Condition.WRONG_REPLY, f"{workload.name} cannot handle a reply: {traceback.format_exc()}")
        return True
