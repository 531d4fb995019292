"""Connections that are logged in, and rarely send a command."""

import collections
import itertools

from ..cluster import Cluster
from ..links import Destination, RedisLink
from .workload import Target, Workload

SILENT_SECONDS = 30


class IdleConnections(Workload[RedisLink]):
    """Each connection has its node, so that the descriptors of a node do not change by chance."""

    def __init__(self, name: str, cluster: Cluster, count: int) -> None:
        super().__init__(name, cluster)
        self.steps_per_second = count / SILENT_SECONDS
        nodes = itertools.islice(itertools.cycle(cluster.founders), count)
        destinations = [(node, Destination([node].copy, cluster.tls, cluster.state.token)) for node in nodes]
        self._links = collections.deque((node, RedisLink(destination, self.recorder, name, 0)) for node, destination in destinations)

    def connect(self, target: Target) -> RedisLink:
        return RedisLink(target.nodes, self.recorder, self.name, 0)

    def step(self, link: RedisLink) -> None:
        self._links.rotate()
        node, link = self._links[0]
        if node in self.cluster.serving:
            reply = link.run("PING")
            link.stay()
            self.report(node.name, None if reply == "PONG" else f"PING gave {reply!r}")
