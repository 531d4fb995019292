"""One part of a soak: it starts the cluster on the data of the earlier parts, follows the schedule, and reads everything back."""

import argparse
import contextlib
import time

from . import plants
from .cluster import Cluster, Stuck
from .faults import Faults
from .ledger import Condition
from .load import Load
from .monitor import Monitor
from .pace import Pace
from .recorder import SUCCEEDED
from .trial_restore import back_up_and_restore

# The first request of each kind waits for the compiler of .NET, on each node. This time counts as a part of the start.
WARM_UP_SECONDS = 20
# Between two faults, also when the schedule is late.
CALM_SECONDS_MIN = 5


def run(cluster: Cluster, options: argparse.Namespace, hour_seconds: float) -> None:
    recorder = cluster.recorder
    recorder.ledger.append("part", clock=recorder.clock(), has_ended=False)
    try:
        with contextlib.ExitStack() as cleanup:
            cleanup.callback(cluster.kill_all)
            _run(cluster, options, hour_seconds, cleanup)
        recorder.ledger.append("part", clock=recorder.clock(), has_ended=True)
    except Stuck as stuck:
        recorder.find(Condition.INCOMPLETE, str(stuck))
    except KeyboardInterrupt:
        recorder.tell("interrupted; the same command continues")


def _run(cluster: Cluster, options: argparse.Namespace, hour_seconds: float, cleanup: contextlib.ExitStack) -> None:
    recorder = cluster.recorder
    with recorder.fault("start"):
        cluster.start_all()
        load, monitor = Load(cluster, options.load, options.idle), Monitor(cluster)
        before, end = recorder.outcomes.copy(), recorder.clock() + 60 * options.minutes
        recorder.start_clock()
        monitor.start()
        load.start()
        cleanup.callback(_halt, cluster, load, monitor)
        recorder.tell("the load has begun")
        cluster.sleep(WARM_UP_SECONDS)
    _plant(plants.UNDER_LOAD, options.plant, cluster, load)
    _follow(Faults(cluster, Pace(hour_seconds), lambda: back_up_and_restore(cluster, load)), end)
    load.ask_to_stop()
    load.join()
    monitor.stop()
    recorder.stop_clock()
    for workload in load.workloads:
        if recorder.outcomes[workload.name, SUCCEEDED] == before[workload.name, SUCCEEDED]:
            recorder.find(Condition.INCOMPLETE, f"no request of {workload.name} has succeeded in this part")
    _plant(plants.AFTER_LOAD, options.plant, cluster, load)
    recorder.tell("the load has ended; everything is read back")
    load.audit()
    # This notices a crash during the audit.
    cluster.sleep(0.1)


def _follow(faults: Faults, end: float) -> None:
    """Runs the steps that begin before the end. The ledger counts a step when it is done, so an interrupted one runs again."""
    cluster, recorder, schedule = faults.cluster, faults.recorder, faults.schedule()
    while True:
        done: int = recorder.ledger.load("steps", 0)
        hour, step = done // len(schedule), schedule[done % len(schedule)]
        due = max(faults.pace.clock_of(hour, step.minute), recorder.clock() + CALM_SECONDS_MIN)
        cluster.sleep(min(due, end) - recorder.clock())
        if due >= end:
            return
        began = time.monotonic()
        recorder.tell(step.name)
        step.run()
        recorder.ledger.save("steps", done + 1)
        recorder.ledger.append("step", name=step.name, seconds=time.monotonic() - began)


def _plant(known: dict[str, plants.Plant], wanted: list[str], cluster: Cluster, load: Load) -> None:
    for name in (name for name in known if name in wanted):
        cluster.recorder.tell(f"planting an error: {name}")
        known[name](cluster, load)


def _halt(cluster: Cluster, load: Load, monitor: Monitor) -> None:
    with cluster.recorder.fault("stop"):
        load.ask_to_stop()
        cluster.kill_all()
        load.join()
        monitor.stop()
    cluster.recorder.stop_clock()
