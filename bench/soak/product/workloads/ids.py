"""Takes ids of every scheme. The ledger has all that were ever issued."""

import random
from collections.abc import Sequence

from ..ledger import Condition
from ..links import HttpLink
from .workload import Target, Workload

COUNT_MAX = 30


class NodeIds(Workload[HttpLink]):
    steps_per_second = 3
    schemes = ["snowflake", "uuid-v4", "uuid-v7", "ticket", "increment"]

    def connect(self, target: Target) -> HttpLink:
        return HttpLink(target.nodes, self.recorder, self.name)

    def step(self, link: HttpLink) -> None:
        scheme, count = random.choice(self.schemes), random.randint(1, COUNT_MAX)
        ids = link.json("GET", f"/ids/{scheme}?count={count}")["ids"]
        self.report(scheme, None if len(ids) == count else f"{count} ids were requested, and {len(ids)} came")
        self.on_issued(scheme, ids, link.server.name if link.server else "")

    def on_issued(self, scheme: str, ids: Sequence[str], issuer: str) -> None:
        # A program's Snowflake ids must also differ from those of the nodes.
        if repeated := self.ledger.add_ids("snowflake" if scheme == "leased" else scheme, ids):
            self.recorder.find(Condition.REPEATED_ID, f"{issuer} gave ids of the scheme {scheme} that were issued before: {repeated}")


class ProgramIds(NodeIds):
    steps_per_second = 1
    schemes = ["leased", "hilo"]

    def connect(self, target: Target) -> HttpLink:
        return HttpLink(target.actors, self.recorder, self.name)
