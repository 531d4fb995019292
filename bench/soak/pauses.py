"""Measures pauses of the machine itself, such as those in which its host runs another guest."""

import multiprocessing
import os
import time

SLEEP_SECONDS = 0.005


def watch(parent, core, longest):
    """A thread with real-time priority that uses no disk wakes late only if its core does not run, or is held by the kernel."""
    os.sched_setaffinity(0, {core})
    try:
        os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
    except PermissionError:
        print("Pauses of the machine are not measured, because that needs real-time priority.", flush=True)
        return
    last = time.monotonic()
    while os.getppid() == parent:
        time.sleep(SLEEP_SECONDS)
        before, last = last, time.monotonic()
        longest.value = max(longest.value, last - before - SLEEP_SECONDS)


class Pauses:
    def __init__(self):
        self.longest = {core: multiprocessing.RawValue("d") for core in os.sched_getaffinity(0)}
        for core, longest in self.longest.items():
            multiprocessing.get_context("fork").Process(target=watch, args=(os.getpid(), core, longest), daemon=True).start()

    def take_millis(self):
        """The longest pause of any core since the last call."""
        seconds = max(longest.value for longest in self.longest.values())
        for longest in self.longest.values():
            longest.value = 0
        return 1000 * seconds
