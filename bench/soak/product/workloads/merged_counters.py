"""Structured counters by HTTP, at the default quorum. They are written on both sides of a split, and through hints."""

import functools
import json
import random
from collections.abc import Callable

from ..bounds import MergedCounter
from ..cluster import Cluster
from ..links import HttpLink, Refused
from .workload import Target, Workload

KEYS = 30
INCREMENT = [{"op": "increment", "path": "/visits"}]


class MergedCounters(Workload[HttpLink]):
    steps_per_second = 5

    def __init__(self, name: str, cluster: Cluster) -> None:
        super().__init__(name, cluster)
        self.paths = [f"/kv/pages/{number}" for number in range(KEYS)]
        self._before_backup: dict[str, MergedCounter] = {}

    def connect(self, target: Target) -> HttpLink:
        return HttpLink(target.nodes, self.recorder, self.name)

    def step(self, link: HttpLink) -> None:
        path = random.choice(self.paths)
        if random.random() < 0.3:
            self._read(link, path, has_all_owners=self.cluster.is_whole and random.random() < 0.5)
        else:
            self._increment(link, path)

    def audit(self, link: HttpLink) -> list[Callable[[], object]]:
        return [functools.partial(self._read, link, path, has_all_owners=True) for path in self.paths]

    def begin_backup(self) -> None:
        self._before_backup = {path: self._load(path) for path in self.paths}

    def end_backup(self) -> Callable[[HttpLink], list[str]]:
        bounds = {path: MergedCounter(before.least, self._load(path).most) for path, before in self._before_backup.items()}

        def check(link: HttpLink) -> list[str]:
            problems = ((path, counter.on_read(_fetch(link, path), has_all_owners=True)) for path, counter in bounds.items())
            return [f"{path}: {problem}" for path, problem in problems if problem]

        return check

    def _load(self, path: str) -> MergedCounter:
        counter: MergedCounter = self.ledger.load(path, MergedCounter())
        return counter

    def _read(self, link: HttpLink, path: str, has_all_owners: bool) -> None:
        counter = self._load(path)
        self.report(path, counter.on_read(_fetch(link, f"{path}?r=3&quorum=strict" if has_all_owners else path), has_all_owners))
        self.ledger.save(path, counter)

    def _increment(self, link: HttpLink, path: str) -> None:
        counter = self._load(path)
        counter.most += 1
        self.ledger.save(path, counter)
        try:
            [value] = link.json("POST", path, INCREMENT)
            counter.least += 1
            self.report(path, counter.on_read(value, has_all_owners=False))
        except Refused:
            counter.most -= 1
            raise
        finally:
            self.ledger.save(path, counter)


def _fetch(link: HttpLink, target: str) -> int:
    response = link.request("GET", target, (200, 404))
    return int(json.loads(response.body)["visits"]["$counter"]) if response.status == 200 else 0
