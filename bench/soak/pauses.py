"""Records what can delay a commit without showing in its own times: pauses of the machine, and the compaction's use of a core or the disk."""

import collections
import functools
import glob
import itertools
import multiprocessing
import os
import pathlib
import tempfile
import time

SLEEP_SECONDS = 0.005
PAUSE_SECONDS_MIN = 0.005
COMPACTOR = "akkakv-store-compactor"[:15]

# Seconds since 1970, and the seconds that count between them.
Span = collections.namedtuple("Span", "began ended seconds")


def ticks(parent):
    """Yields the times before and after each short sleep. With real-time priority, a thread wakes late only if its core does not run."""
    try:
        os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
    except PermissionError:
        print("Pauses of the machine and the compaction's time are not measured, because that needs real-time priority.", flush=True)
        return
    last = time.time()
    while os.getppid() == parent:
        time.sleep(SLEEP_SECONDS)
        before, last = last, time.time()
        yield before, last


def pauses_of(parent, core):
    os.sched_setaffinity(0, {core})
    for before, after in ticks(parent):
        if after - before - SLEEP_SECONDS > PAUSE_SECONDS_MIN:
            yield Span(before + SLEEP_SECONDS, after, after - before - SLEEP_SECONDS)


@functools.lru_cache(maxsize=16)
def file_of(thread, name):
    """Stays open, because opening it for each sample would take a tenth of a core."""
    return open(f"/proc/{thread}/task/{thread}/{name}", "rb", buffering=0)


def read(thread, name):
    return os.pread(file_of(thread, name).fileno(), 1024, 0)


def work_of(parent, threads):
    nanoseconds = {}
    for before, after in ticks(parent):
        for thread in threads:
            try:
                now = int(read(thread, "schedstat").split()[0])
            except OSError:
                continue  # The node restarts.
            if now > nanoseconds.get(thread, now):
                yield Span(before, after, (now - nanoseconds[thread]) / 1e9)
            nanoseconds[thread] = now


def sleep_mark(thread):
    """A text that stays the same until the thread runs again. None unless it sleeps: waiting for a core or the disk is not sleep."""
    try:
        mark = read(thread, "schedstat")
        is_asleep = b") S " in read(thread, "stat")
        return mark if is_asleep and mark == read(thread, "schedstat") else None
    except OSError:
        return None  # The node restarts, and its new thread is not known yet.


def rests_of(samples):
    """Each sample has the times before and after it was taken, and the sleep marks of all threads."""
    for (_, began, old), (ended, _, new) in itertools.pairwise(samples):
        if old == new and all(new):
            yield Span(began, ended, ended - began)


def sleep_samples(parent, threads):
    for _, before in ticks(parent):
        marks = [sleep_mark(thread) for thread in threads]
        yield before, time.time(), marks


class Recording:
    """Collects the spans that generators yield in processes of their own."""

    def __init__(self, *generators):
        self.file = tempfile.NamedTemporaryFile("a", buffering=1, dir="/dev/shm")
        self.unread = open(self.file.name)
        for spans in generators:
            multiprocessing.get_context("fork").Process(target=self.keep, args=(spans,), daemon=True).start()

    def keep(self, spans):
        for span in spans:
            self.file.write(" ".join(map(str, span)) + "\n")

    def take(self):
        """The spans since the last call."""
        return [Span(*map(float, line.split())) for line in self.unread.readlines()]


class Pauses(Recording):
    """Pauses of any core, such as those in which the host runs another guest."""

    def __init__(self):
        super().__init__(*(pauses_of(os.getpid(), core) for core in os.sched_getaffinity(0)))


class CompactionTime(Recording):
    """The processor time of the compactions of all nodes, and the rests in which all of them slept."""

    def __init__(self, nodes):
        self.nodes, self.threads = nodes, multiprocessing.RawArray("i", len(nodes))
        super().__init__(work_of(os.getpid(), self.threads))
        self.rests = Recording(rests_of(sleep_samples(os.getpid(), self.threads)))

    def follow(self):
        """Call it whenever a node has become ready."""
        for number, node in enumerate(self.nodes):
            self.threads[number] = next(int(name.split("/")[-2]) for name in glob.glob(f"/proc/{node.process.pid}/task/*/comm") if is_compactor(name))


def is_compactor(name):
    try:
        return pathlib.Path(name).read_text().strip() == COMPACTOR
    except OSError:
        return False  # The thread has ended.
