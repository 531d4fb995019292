"""Persistent actors and their projection, in bench/AkkaKv.Soak.Actors."""

import functools
import random
import time
from collections.abc import Callable, Hashable
from typing import Any

from .. import rules
from ..cluster import Cluster
from ..links import TIMEOUT_SECONDS, Failed, HttpLink
from ..model import READ, Operation
from .modelled import ModelledWorkload
from .workload import Target

ACCOUNTS = 6


class Actors(ModelledWorkload[HttpLink]):
    """A read is a recovery. Each of these workloads has one client, so no booking runs while it waits for the projection."""

    steps_per_second = 2

    def __init__(self, name: str, cluster: Cluster) -> None:
        super().__init__(name, cluster, rules.account, (0, 0))
        self.keys = [f"{name.replace(' ', '-')}-{number}" for number in range(ACCOUNTS)]
        for key in self.keys:
            self.track(key)

    def connect(self, target: Target) -> HttpLink:
        return HttpLink(target.actors, self.recorder, self.name)

    def step(self, link: HttpLink) -> None:
        key, drawn = random.choice(self.keys), random.random()
        if drawn < 0.85:
            self.call(link, key, ("book", random.randint(-1000, 1000)))
        elif drawn < 0.92:
            self.call(link, key, READ)
        else:
            self._check_projection(link, key)

    def send(self, link: HttpLink, key: str, operation: Operation) -> Hashable:
        if operation == READ:
            return _state_of(link.json("GET", f"/accounts/{key}"))
        return _state_of(link.json("POST", f"/accounts/{key}/{operation[1]}"))

    def audit(self, link: HttpLink) -> list[Callable[[], object]]:
        return [*super().audit(link), *(functools.partial(self._check_projection, link, key) for key in self.keys)]

    def _check_projection(self, link: HttpLink, key: str) -> None:
        for failure in link.json("GET", "/failures"):
            # The work that has failed began up to one deadline of the .NET client earlier.
            ended = failure["unixMillis"] / 1000
            self.recorder.on_failure(self.name, ended - TIMEOUT_SECONDS, ended, failure["text"])
        self.call(link, key, READ, lambda: self._read_projection(link, key))

    def _read_projection(self, link: HttpLink, key: str) -> Hashable:
        """Once the projection has the last booking that the model is sure of, it must be as right as a read."""
        began, bookings = time.time(), min(bookings for bookings, _ in self.models[key].states())
        while time.time() < began + TIMEOUT_SECONDS:
            projected = link.json("GET", "/totals")["accounts"].get(key)
            if (projected["sequenceNr"] if projected else 0) >= bookings:
                return _state_of(projected["state"]) if projected else (0, 0)
            time.sleep(0.1)
        self.recorder.on_failure(self.name, began, time.time(), text := f"the projection lacks booking {bookings} of {key}")
        raise Failed(text)


def _state_of(state: Any) -> tuple[int, int]:
    return state["bookings"], state["balance"]
