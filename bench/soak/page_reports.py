#!/usr/bin/env python3
"""Traces the moments in which Linux reports free pages to the host of its virtual machine. Some hosts stop the disk meanwhile.

    python3 bench/soak/page_reports.py

As a program it shows this without AkkaKv: it syncs a file for 40 s, and frees 4 GiB of memory in between.
It needs root and a mounted tracefs (mount -t tracefs none /sys/kernel/tracing). Without them it finds no reports.
"""

import collections
import os
import subprocess
import sys
import tempfile
import time

from kernel_trace import KernelTrace


class Report(collections.namedtuple("Report", "began ended")):
    """Times are seconds since 1970."""

    def overlap(self, began, ended):
        return max(0, min(ended, self.ended) - max(began, self.began))


class PageReports(KernelTrace):
    def __init__(self):
        events = [f"workqueue/workqueue_execute_{edge}" for edge in ("start", "end")]
        super().__init__("page reports", events, "function.function == page_reporting_process")

    def all(self):
        """The kernel runs one report at a time."""
        events = self.find("workqueue_execute_(start|end):")
        return [Report(began, ended) for (began, edge), (ended, _) in zip(events, events[1:]) if edge == "start"]


def sync_for(seconds, file):
    """Yields the start and the end of each sync."""
    until = time.time() + seconds
    while (began := time.time()) < until:
        os.pwrite(file.fileno(), bytes(4096), 0)
        os.fdatasync(file.fileno())
        yield began, time.time()


def main():
    with PageReports() as reports, tempfile.TemporaryFile() as file:
        with subprocess.Popen([sys.executable, "-c", "import time; time.sleep(10); memory = b'x' * (4 << 30); del memory"]):
            syncs = list(sync_for(40, file))
        slow, reported = [(began, ended) for began, ended in syncs if ended - began > 0.05], reports.all()
    print(f"{len(slow)} of {len(syncs):,} syncs took more than 50 ms.")
    for began, ended in slow:
        overlap = sum(report.overlap(began, ended) for report in reported)
        print(f"At {began - syncs[0][0]:4.1f} s: {1000 * (ended - began):.0f} ms, {1000 * overlap:.0f} ms of them in a page report")


if __name__ == "__main__":
    main()
