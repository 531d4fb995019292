#!/usr/bin/env python3
"""Runs a command several times in a row on a busy machine, and stops at the first run that fails.

    python3 bench/soak/busy.py --runs 5 -- dotnet test tests/AkkaKv.Cluster.Tests -c Release --no-build --filter RollingRestart

Processes that only compute are added until the machine has the load average. They have the priority of the command and its session,
because Linux gives each session an equal share of the cores. The exit code is that of the last run. Standard library only.
"""

import argparse
import multiprocessing
import os
import statistics
import subprocess
import sys
import time

SAMPLE_SECONDS = 0.2

# The competitors follow the load slowly, so that they do not make way for each burst of the command.
REACTION_SECONDS = 30


def compute(parent, number, wanted):
    """Ends with its parent, even if that was killed."""
    while os.getppid() == parent:
        if number < wanted.value:
            sum(range(100_000))
        else:
            time.sleep(SAMPLE_SECONDS)


def runnable_threads():
    """Without this one."""
    with open("/proc/loadavg") as figures:
        return int(figures.read().split()[3].split("/")[0]) - 1


def run(command, load, wanted):
    """Returns the exit code of the command and samples of the load average."""
    loads = []
    with subprocess.Popen(command) as process:
        while not loads or process.poll() is None:
            time.sleep(SAMPLE_SECONDS)
            loads.append(os.getloadavg()[0])
            wanted.value = min(load, max(0, wanted.value + (load - runnable_threads()) * SAMPLE_SECONDS / REACTION_SECONDS))
    return process.returncode, loads


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--runs", type=int, default=5)
    parser.add_argument("--load", type=int, default=20, help="the load average")
    parser.add_argument("command", nargs="+")
    options = parser.parse_args()
    wanted = multiprocessing.RawValue("d", options.load)
    for number in range(options.load):
        multiprocessing.get_context("fork").Process(target=compute, args=(os.getpid(), number, wanted), daemon=True).start()
    for number in range(1, options.runs + 1):
        began = time.monotonic()
        code, loads = run(options.command, options.load, wanted)
        print(f"Run {number} of {options.runs} {'FAILED' if code else 'passed'} after {time.monotonic() - began:.0f} s; "
              f"load average: median {statistics.median(loads):.1f}, highest {max(loads):.1f}", flush=True)
        if code:
            return code
    return 0


if __name__ == "__main__":
    sys.exit(main())
