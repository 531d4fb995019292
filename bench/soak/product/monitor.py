"""Samples what each node uses, and the latency of each workload."""

import contextlib
import threading

import psutil

from .cluster import Cluster
from .files import sizes_in
from .processes import Process

SAMPLE_SECONDS = 5
FACTS = ("keys", "deadKeys", "hintKeys", "liveBytes", "logBytes", "indexBytes", "compactions")


class Monitor:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.recorder = cluster, cluster.recorder
        # By process id, the compactions until its last sample that had none running.
        self._compactions: dict[int, int] = {}
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)

    def start(self) -> None:
        self._thread.start()

    def stop(self) -> None:
        self._stop.set()
        self._thread.join()

    def _run(self) -> None:
        while not self._stop.wait(SAMPLE_SECONDS):
            self._sample_latencies()
            for node in self.cluster.nodes:
                with contextlib.suppress(psutil.NoSuchProcess):
                    self._sample(node)
            self.recorder.save()

    def _sample(self, node: Process) -> None:
        pid, store = node.pid, self.cluster.get(node, "/ready").get("store")
        if pid is None or not store:
            return
        process, facts = psutil.Process(pid), {name: int(store.get(name, 0)) for name in FACTS}
        has_compacted = store["isCompacting"] == "0" and facts["compactions"] > self._compactions.get(pid, 0)
        if has_compacted:
            self._compactions[pid] = facts["compactions"]
        used = {"memory": process.memory_info().rss, "descriptors": process.num_fds(), **sizes_in(node.directory)}
        self.recorder.ledger.append("sample", clock=self.recorder.clock(), node=node.name, has_compacted=has_compacted, **used, **facts)

    def _sample_latencies(self) -> None:
        clock = self.recorder.clock()
        for workload, seconds in self.recorder.take_latencies().items():
            seconds.sort()
            figures = {"median": seconds[len(seconds) // 2], "p99": seconds[len(seconds) * 99 // 100], "requests": len(seconds)}
            self.recorder.ledger.append("latency", clock=clock, workload=workload, **figures)
