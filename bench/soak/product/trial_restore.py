"""Backs up the cluster under load, restores the backup into a new cluster of one node, and compares that with the models."""

import contextlib

from .cluster import FOUNDERS, Cluster, Stuck, member_flag
from .ledger import Condition
from .links import Destination, Failed
from .load import Load
from .processes import Process
from .workloads.workload import Target

KEPT_BACKUPS = 2


def back_up_and_restore(cluster: Cluster, load: Load) -> None:
    backups = str(cluster.directory / "backups")
    with cluster.recorder.fault("backup"):
        for workload in load.workloads:
            workload.begin_backup()
        cluster.command("backup", "create", "--to", backups, "--instant", "--keep", str(KEPT_BACKUPS))
        checks = [workload.end_backup() for workload in load.workloads]
    # It touches no node of the soak, but takes the cores from them.
    with cluster.recorder.fault("restore"), contextlib.ExitStack() as cleanup:
        target = _restore(cluster, backups, cleanup)
        for workload, check in zip(load.workloads, checks, strict=True):
            try:
                with contextlib.closing(workload.connect(target)) as link:
                    problems = check(link)
            except Failed as failure:
                problems = [f"it cannot be read: {failure}"]
            for problem in problems:
                cluster.recorder.find(Condition.LOST_WRITE, f"{workload.name}, in the restored cluster: {problem}")


def _restore(cluster: Cluster, backups: str, cleanup: contextlib.ExitStack) -> Target:
    node = Process(f"node-{len(FOUNDERS) + 2}", cluster.guest.port + 1, cluster.directory)
    actors = Process("restored-actors", cluster.actors.port + 1, cluster.directory)
    cleanup.callback(node.end)
    cleanup.callback(actors.end)
    cluster.discard(node.directory)
    cluster.start_node(node, cluster.programs.server, [member_flag(node), *(f"--Cluster:{name}=1" for name in "NRW")])
    cluster.wait_until(lambda: cluster.is_ready(node) or node.exit_code is not None, "the node of the trial restore")
    if node.exit_code is not None:
        raise Stuck(f"The node of the trial restore does not start; see {node.log}")
    cluster.command("restore", backups, at=node)
    cluster.start_actors(actors, [node])
    cluster.await_actors(actors)
    # The token works only if the restore has brought back the users.
    return Target(Destination([node].copy, cluster.tls, cluster.state.token), Destination([actors].copy))
