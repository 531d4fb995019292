"""Sessions by the Redis protocol. Each ends by a delete or an expiry, and a new key takes its place, so dead keys keep coming."""

import random
import time
import uuid
from collections.abc import Callable, Hashable

from .. import rules
from ..cluster import Cluster
from ..links import RedisLink
from ..model import READ, Operation
from .modelled import ModelledWorkload
from .values import name_of, value_of
from .workload import Target

SLOTS = 400
LIFETIME_SECONDS = 30 * 86_400
EXPIRY_MILLIS = 1000
# An expiry counts as a delete, so the key is not read until it has certainly passed.
EXPIRED_SECONDS = 3


class Sessions(ModelledWorkload[RedisLink]):
    """Each slot has a live session, and its ended predecessor, which must not come back."""

    steps_per_second = 12

    def __init__(self, name: str, cluster: Cluster, database: int) -> None:
        super().__init__(name, cluster, rules.session, None)
        self.database = database
        self.generations: list[int] = [self.ledger.load(f"{name}/slot {slot}", 1) for slot in range(SLOTS)]
        for slot in range(SLOTS):
            self.track(self.key_of(slot))
            self.track(self.key_of(slot, is_ended=True))
        self._empty = [slot for slot in range(SLOTS) if self.models[self.key_of(slot)].states() == {None}]
        # The previous part may have set an expiry just before its end.
        self._expired_at = [time.time() + EXPIRED_SECONDS] * SLOTS

    def key_of(self, slot: int, is_ended: bool = False) -> str:
        return f"session:{slot}:{self.generations[slot] - is_ended}"

    def connect(self, target: Target) -> RedisLink:
        return RedisLink(target.nodes, self.recorder, self.name, self.database)

    def step(self, link: RedisLink) -> None:
        if self._empty:
            self.call(link, self.key_of(self._empty.pop()), ("set", uuid.uuid4().hex))
            return
        # The square makes some sessions last for minutes, and so through a long fault.
        slot, drawn = int(SLOTS * random.random() ** 2), random.random()
        if time.time() < self._expired_at[slot]:
            return
        if drawn < 0.4:
            self.call(link, self.key_of(slot), ("set", uuid.uuid4().hex))
        elif drawn < 0.6:
            self._end(link, slot)
        else:
            self.call(link, self.key_of(slot, is_ended=drawn > 0.85), READ)

    def send(self, link: RedisLink, key: str, operation: Operation) -> Hashable:
        match operation:
            case ("set", name):
                value = link.run("SET", key, value_of(name), "EX", LIFETIME_SECONDS, "GET")
            case ("end",) if random.random() < 0.5:
                return int(link.run("PEXPIRE", key, EXPIRY_MILLIS))
            case ("end",):
                return int(link.run("DEL", key))
            case _:
                value = link.run("GET", key)
        return None if value is None else name_of(value)

    def audit(self, link: RedisLink) -> list[Callable[[], object]]:
        time.sleep(max(0, max(self._expired_at) - time.time()))
        return super().audit(link)

    def _end(self, link: RedisLink, slot: int) -> None:
        try:
            has_ended = self.call(link, self.key_of(slot), ("end",))
        finally:
            self._expired_at[slot] = time.time() + EXPIRED_SECONDS
        if has_ended:
            oldest = self.key_of(slot, is_ended=True)
            self.generations[slot] += 1
            self.ledger.save(f"{self.name}/slot {slot}", self.generations[slot])
            self.forget(oldest)
            self.track(self.key_of(slot))
            self._empty.append(slot)
