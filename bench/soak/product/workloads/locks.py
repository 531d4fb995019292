"""Clients that compete for locks by HTTP, and sometimes abandon one."""

import random
import threading
import time
import uuid
from typing import Any

from ..bounds import Lease
from ..cluster import Cluster
from ..links import HttpLink
from .workload import Target, Workload

LOCKS = 2
LEASE_SECONDS = 2
HOLD_SECONDS = 0.1
ABANDONED = 0.01
# An abandoned lock is free after two leases at the latest.
UNGRANTED_SECONDS_MAX = 15


class Locks(Workload[HttpLink]):
    clients = 3
    steps_per_second = 1.5

    def __init__(self, name: str, cluster: Cluster) -> None:
        super().__init__(name, cluster)
        self.leases = {key: Lease(self.ledger.load(key, 0)) for key in (f"lock:{number}" for number in range(LOCKS))}
        self._taken_since: dict[str, float] = {}
        self._lock = threading.Lock()

    def connect(self, target: Target) -> HttpLink:
        return HttpLink(target.nodes, self.recorder, self.name)

    def step(self, link: HttpLink) -> None:
        key, owner = random.choice(list(self.leases)), uuid.uuid4().hex
        lease = self.leases[key]
        token_when_sent, sent = lease.token, time.monotonic()
        result = _execute(link, op="acquire", key=key, owner=owner, lease=f"{LEASE_SECONDS}s")
        if not result["succeeded"]:
            self._on_taken(key)
            return
        token = result["steps"][0]["version"]
        with self._lock:
            self._taken_since.pop(key, None)
            self.report(key, lease.on_grant(token, token_when_sent, sent + LEASE_SECONDS, time.monotonic()))
            self.ledger.save(key, lease.token)
        if random.random() >= ABANDONED:
            time.sleep(random.uniform(0, HOLD_SECONDS))
            with self._lock:
                lease.before_release(token)
            self.report(key, None if _execute(link, op="release", key=key, owner=owner)["succeeded"] else "a release has not succeeded")

    def _on_taken(self, key: str) -> None:
        with self._lock:
            now = time.time()
            since = self._taken_since.setdefault(key, now)
            if now - since > UNGRANTED_SECONDS_MAX:
                del self._taken_since[key]
                self.recorder.on_failure(self.name, since, now, f"{key} was granted to no client")


def _execute(link: HttpLink, **step: str) -> Any:
    return link.json("POST", "/strong", {"bucket": "strong:locks", "steps": [step]}, expected=(200, 412))
