"""Plain values by HTTP, with contexts, siblings and deletes. The quorums are strict, because a sloppy read may miss a write."""

import base64
import copy
import functools
import json
import random
from collections.abc import Callable

from history import KeyHistory

from ..cluster import Cluster
from ..links import HttpLink, Refused
from .values import name_of, value_of
from .workload import Target, Workload

KEYS = 150
SIBLINGS_MAX = 4
CONTEXT = "X-AkkaKv-Context"


class Carts(Workload[HttpLink]):
    steps_per_second = 10

    def __init__(self, name: str, cluster: Cluster) -> None:
        super().__init__(name, cluster)
        self.paths = [f"/kv/carts/{number}" for number in range(KEYS)]
        self._before_backup: list[KeyHistory] = []
        self._reported: set[str] = set()

    def connect(self, target: Target) -> HttpLink:
        return HttpLink(target.nodes, self.recorder, self.name)

    def step(self, link: HttpLink) -> None:
        key, drawn = self._load(random.choice(self.paths)), random.random()
        if drawn < 0.5 or (key.context is None and key.writes > 0):
            self._read(link, key, "")
        elif drawn < 0.55 and len(key.held) < SIBLINGS_MAX:
            self._write(link, key, has_context=False, is_delete=False)
        else:
            self._write(link, key, has_context=key.context is not None, is_delete=drawn < 0.6 and key.context is not None)

    def audit(self, link: HttpLink) -> list[Callable[[], object]]:
        return [functools.partial(self._read, link, self._load(path), "&r=3") for path in self.paths]

    def begin_backup(self) -> None:
        self._before_backup = [self._load(path) for path in self.paths]

    def end_backup(self) -> Callable[[HttpLink], list[str]]:
        unchanged = [key for key in self._before_backup if key.writes == self._load(key.path).writes]
        return lambda link: [error for key in unchanged for error in key.errors_of(_fetch(link, key.path, "")[0])]

    def _load(self, path: str) -> KeyHistory:
        key: KeyHistory = self.ledger.load(path) or KeyHistory(path)
        return key

    def _read(self, link: HttpLink, key: KeyHistory, query: str) -> None:
        errors = key.on_read(*_fetch(link, key.path, query))
        self.ledger.save(key.path, key)
        if errors and key.path not in self._reported:
            self._reported.add(key.path)
            self.report(f"{key.path} at {link.server and link.server.name}", "; ".join(errors))

    def _write(self, link: HttpLink, key: KeyHistory, has_context: bool, is_delete: bool) -> None:
        name, headers = key.next_name(), {CONTEXT: str(key.context)} if has_context else {}
        # This version stays in the ledger after a failure or an interruption.
        unanswered = copy.deepcopy(key)
        unanswered.on_unknown(name, has_context, is_delete)
        self.ledger.save(key.path, unanswered)
        method, body = ("DELETE", b"") if is_delete else ("PUT", value_of(name).encode())
        try:
            response = link.request(method, f"{key.path}?quorum=strict", (204,), body, headers)
        except Refused:
            self.ledger.save(key.path, key)
            raise
        key.on_acknowledged(name, has_context, response.headers[CONTEXT], is_delete)
        self.ledger.save(key.path, key)


def _fetch(link: HttpLink, path: str, query: str) -> tuple[list[str], str | None]:
    """The names of the values, and their context."""
    response = link.request("GET", f"{path}?quorum=strict{query}", (200, 300, 404), headers={"Accept": "application/json"})
    values = [response.body] if response.status == 200 else []
    if response.status == 300:
        values = [base64.b64decode(sibling["value"]) for sibling in json.loads(response.body)["siblings"]]
    return [name_of(value.decode("latin-1")) for value in values], response.headers[CONTEXT]
