"""What the soak needs of a workload."""

import abc
import dataclasses
from collections.abc import Callable
from typing import Generic, TypeVar

from ..cluster import Cluster
from ..ledger import Condition
from ..links import Destination, Link

L = TypeVar("L", bound=Link)


@dataclasses.dataclass
class Target:
    """The soak's cluster, or the one of a trial restore."""

    nodes: Destination
    actors: Destination


class Workload(abc.ABC, Generic[L]):
    clients = 1
    steps_per_second: float

    def __init__(self, name: str, cluster: Cluster) -> None:
        self.name, self.cluster, self.recorder, self.ledger = name, cluster, cluster.recorder, cluster.recorder.ledger
        # A read that contradicts a model is a wrong reply under load, and a lost write in the audit.
        self.condition = Condition.WRONG_REPLY

    @abc.abstractmethod
    def connect(self, target: Target) -> L: ...

    @abc.abstractmethod
    def step(self, link: L) -> None:
        """Makes a few requests. The first one that fails ends the step with its exception."""

    def audit(self, link: L) -> list[Callable[[], object]]:
        """The reads that check all data, once the load has stopped."""
        return []

    def begin_backup(self) -> None:  # noqa: B027
        """Notes from now on what a backup may have."""

    def end_backup(self) -> Callable[[L], list[str]]:
        """Returns the check of a restored cluster, which gives its differences from the backup's time."""
        return lambda _: []

    def report(self, subject: str, problem: str | None) -> None:
        if problem:
            self.recorder.find(self.condition, f"{self.name}, {subject}: {problem}")
