"""Errors that the soak causes behind the back of its models, to show that it finds them."""

import contextlib
import signal
from collections.abc import Callable

from .cluster import Cluster
from .links import TIMEOUT_SECONDS
from .load import Load


def wrong_reply(cluster: Cluster, load: Load) -> None:
    with contextlib.closing(load.counters.connect(load.target)) as link:
        link.run("INCRBY", load.counters.keys[0], 1)


def lost_write(cluster: Cluster, load: Load) -> None:
    """It runs after the load, so the audit must find it."""
    key = next(key for key, model in load.sessions.models.items() if not model.is_contradicted and None not in model.states())
    with contextlib.closing(load.sessions.connect(load.target)) as link:
        link.run("DEL", key)


def repeated_id(cluster: Cluster, load: Load) -> None:
    """No request makes a node repeat an id, so this one enters at the check."""
    load.ids.on_issued("ticket", [cluster.recorder.ledger.any_id("ticket")], "the plant")


def failed_request(cluster: Cluster, load: Load) -> None:
    cluster.actors.send(signal.SIGSTOP)
    cluster.sleep(TIMEOUT_SECONDS + 5)
    cluster.actors.send(signal.SIGCONT)


def crash(cluster: Cluster, load: Load) -> None:
    cluster.founders[1].send(signal.SIGKILL)
    cluster.sleep(1)


Plant = Callable[[Cluster, Load], None]
UNDER_LOAD: dict[str, Plant] = {"wrong-reply": wrong_reply, "repeated-id": repeated_id, "failed-request": failed_request, "crash": crash}
AFTER_LOAD: dict[str, Plant] = {"lost-write": lost_write}
