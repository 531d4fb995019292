"""The workloads whose objects must be linearizable."""

import abc
import datetime
import functools
import threading
import time
from collections.abc import Callable, Hashable

from ..cluster import Cluster
from ..links import Failed, Refused
from ..model import READ, Model, Operation, Rule
from .workload import L, Workload


class ModelledWorkload(Workload[L]):
    """A write is in the ledger before it is sent, so after an interruption it has an unknown outcome."""

    def __init__(self, name: str, cluster: Cluster, rule: Rule, empty: Hashable) -> None:
        super().__init__(name, cluster)
        self.rule, self.empty = rule, empty
        self.models: dict[str, Model] = {}
        self._watched: dict[str, Model] = {}
        self._lock = threading.Lock()

    @abc.abstractmethod
    def send(self, link: L, key: str, operation: Operation) -> Hashable:
        """Returns the reply in the form of the rule."""

    def track(self, key: str) -> None:
        model: Model = self.ledger.load(f"{self.name}/{key}") or Model(self.rule, self.empty)
        model.resume(time.time())
        with self._lock:
            self.models[key] = model

    def forget(self, key: str) -> None:
        with self._lock:
            self.models.pop(key, None)
        self.ledger.delete(f"{self.name}/{key}")

    def call(self, link: L, key: str, operation: Operation, send: Callable[[], Hashable] | None = None) -> bool:
        """False if the operation was not sent. An object is left alone after its first contradiction, which keeps the evidence."""
        model, sent = self.models[key], time.time()
        arrived_before = self.recorder.timeline.arrived_before(sent)
        with self._lock:
            if model.is_contradicted:
                return False
            is_sent = operation == READ or model.takes_writes(arrived_before)
            operation = operation if is_sent else READ
            call = model.begin(operation)
            if operation != READ:
                self.ledger.save(f"{self.name}/{key}", model)
        try:
            reply = send() if send else self.send(link, key, operation)
        except Refused as refusal:
            self._finish(key, link, call, sent, repr(refusal), lambda: model.on_refusal(call))
            raise
        except Failed as failure:
            self._finish(key, link, call, sent, repr(failure), lambda: model.on_unknown(call, time.time()))
            raise
        self._finish(key, link, call, sent, repr(reply), lambda: model.on_reply(call, reply, arrived_before))
        return is_sent

    def audit(self, link: L) -> list[Callable[[], object]]:
        return [functools.partial(self.call, link, key, READ) for key in self.models]

    def begin_backup(self) -> None:
        with self._lock:
            self._watched = dict(self.models)
            for model in self._watched.values():
                model.begin_watch()

    def end_backup(self) -> Callable[[L], list[str]]:
        with self._lock:
            allowed = {key: model.end_watch() for key, model in self._watched.items() if not model.is_contradicted}

        def check(link: L) -> list[str]:
            found = ((key, self.send(link, key, READ)) for key in allowed)
            return [f"{key} is {state!r}, and was one of {allowed[key]}" for key, state in found if state not in allowed[key]]

        return check

    def _finish(self, key: str, link: L, call: int, sent: float, outcome: str, update: Callable[[], str | None]) -> None:
        with self._lock:
            model = self.models[key]
            if model.is_contradicted:
                return
            span = f"{datetime.datetime.fromtimestamp(sent, datetime.UTC):%T.%f} +{time.time() - sent:.3f} s"
            model.recent.append(f"{span} {link.server and link.server.name} {model.open[call]}: {outcome[:200]}")
            problem = update()
            self.ledger.save(f"{self.name}/{key}", model)
            self.report(key, problem and "\n    ".join([f"{problem}. The last calls:", *model.recent]))
