"""Records what happens in a soak, and decides whether a fault explains a failed request."""

import collections
import contextlib
import datetime
import threading
import time
from collections.abc import Iterator

from .ledger import Condition, Ledger
from .timeline import Timeline

FINDINGS_PRINTED = 20
SUCCEEDED, WITHOUT_FAULT = "succeeded", "no fault"


class Recorder:
    """The soak's clock counts the seconds under load, over all parts."""

    def __init__(self, ledger: Ledger) -> None:
        self.ledger = ledger
        self.timeline = Timeline()
        self.outcomes: collections.Counter[tuple[str, str]] = ledger.load("outcomes", collections.Counter())
        self._clock: float = ledger.load("clock", 0.0)
        self._running_since: float | None = None
        self._latencies: dict[str, list[float]] = collections.defaultdict(list)
        self._findings = 0
        self._lock = threading.Lock()

    def clock(self) -> float:
        since = self._running_since
        return self._clock if since is None else self._clock + time.monotonic() - since

    def start_clock(self) -> None:
        self._running_since = time.monotonic()

    def stop_clock(self) -> None:
        self._clock, self._running_since = self.clock(), None
        self.save()

    def save(self) -> None:
        with self._lock:
            self.ledger.save("outcomes", self.outcomes)
        self.ledger.save("clock", self.clock())

    def tell(self, text: str) -> None:
        print(f"{self._stamp()}  {text}", flush=True)

    def find(self, condition: Condition, text: str) -> None:
        self.ledger.append("finding", condition=condition.name, text=f"{self._stamp()}  {text}")
        self._findings += 1
        if self._findings <= FINDINGS_PRINTED:
            self.tell(f'BROKEN "{condition}": {text}')

    @contextlib.contextmanager
    def fault(self, name: str) -> Iterator[None]:
        """An error or an interruption leaves the window open, because the cluster has not recovered."""
        window, began = self.timeline.open(name, time.time()), self.clock()
        yield
        window.ended = time.time()
        self.ledger.append("window", fault=name, began=began, ended=self.clock())

    def on_success(self, workload: str, seconds: float) -> None:
        with self._lock:
            self.outcomes[workload, SUCCEEDED] += 1
            self._latencies[workload].append(seconds)

    def on_failure(self, workload: str, sent: float, ended: float, text: str) -> None:
        fault = self.timeline.fault_between(sent, ended)
        with self._lock:
            self.outcomes[workload, fault or WITHOUT_FAULT] += 1
            self._latencies[workload].append(ended - sent)
        text = f"{workload}, after {ended - sent:.2f} s: {text}"
        if fault:
            self.ledger.append("failure", fault=fault, text=f"{self._stamp()}  {text}")
        else:
            self.find(Condition.FAILED_REQUEST, text)

    def take_latencies(self) -> dict[str, list[float]]:
        with self._lock:
            taken, self._latencies = self._latencies, collections.defaultdict(list)
        return taken

    def _stamp(self) -> str:
        # The logs of the nodes have UTC.
        return f"{datetime.datetime.now(datetime.UTC):%H:%M:%S}Z {self.clock() / 60:6.1f} min"
