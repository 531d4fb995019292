"""Finds the moments in which a disk completes no request, and tells from the kernel's trace whether a compaction used the disk then.

It needs root and a mounted tracefs (mount -t tracefs none /sys/kernel/tracing). Without them no stall is reported.
"""

import collections
import contextlib
import multiprocessing
import os
import pathlib
import re
import time

TRACING = pathlib.Path("/sys/kernel/tracing/instances")
POLL_SECONDS = 0.005
STALL_SECONDS = 0.04

# A request of a compaction that was queued this long before a stall may be its cause. Compactions sync what they write at once.
BEFORE_SECONDS = 0.2

# The kernel keeps 15 characters of a thread's name. The event runs in the thread that asks for the read, the write or the discard.
COMPACTOR = "akkakv-store-co"
EVENT = re.compile(r"([\d.]+): block_bio_queue: \S+ \S+ \d+ \+ (\d+)")

Stall = collections.namedtuple("Stall", "began millis compaction_requests compaction_kilobytes")


def stall_of(trace, began, ended):
    sectors = [int(count) for at, count in EVENT.findall(trace) if began - BEFORE_SECONDS <= float(at) <= ended]
    return Stall(began, 1000 * (ended - began), len(sectors), sum(sectors) // 2)


def watch(statistics, instance, stalls):
    """A stall counts only if it is seen at most polls: a pause of this process is none."""
    handle = os.open(statistics, os.O_RDONLY)
    with contextlib.suppress(PermissionError):
        os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
    completed, since, polls = None, time.monotonic(), 0
    while True:
        time.sleep(POLL_SECONDS)
        # Reads, writes, discards and flushes; the requests in flight. See Documentation/block/stat.rst of Linux.
        fields, now = os.pread(handle, 512, 0).split(), time.monotonic()
        before, completed = completed, [fields[index] for index in (0, 4, 11, 15)]
        if completed == before and int(fields[8]):
            polls += 1
            continue
        if polls * POLL_SECONDS >= STALL_SECONDS:
            stalls.put(stall_of((instance / "trace").read_text(), since, now))
        since, polls = time.monotonic(), 0


class DiskStalls:
    """Watches the disk of a directory while it is entered as a context."""

    def __init__(self, directory):
        device = os.stat(directory).st_dev
        self.statistics = f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat"
        self.instance = TRACING / f"akkakv-{os.getpid()}"
        self.stalls = multiprocessing.SimpleQueue()
        self.watcher = None

    def __enter__(self):
        if not os.access(TRACING, os.W_OK) or not os.path.exists(self.statistics):
            print("Stalls of the disk are not traced, because that needs root, tracefs and a block device.", flush=True)
            return self
        self.instance.mkdir()
        event = "events/block/block_bio_queue"
        for name, value in [("trace_clock", "mono"), ("buffer_size_kb", "128"), (f"{event}/filter", f'comm == "{COMPACTOR}"'), (f"{event}/enable", "1")]:
            (self.instance / name).write_text(value)
        self.watcher = multiprocessing.get_context("fork").Process(target=watch, args=(self.statistics, self.instance, self.stalls), daemon=True)
        self.watcher.start()
        return self

    def __exit__(self, *_):
        if self.watcher:
            self.watcher.kill()
            self.watcher.join()
            self.instance.rmdir()

    def take(self):
        """The stalls since the last call."""
        return list(iter(lambda: None if self.stalls.empty() else self.stalls.get(), None))
