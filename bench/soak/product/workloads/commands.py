"""Job queues, transfers and counters by the Redis protocol. Several clients share each object."""

import random
import uuid
from collections.abc import Hashable

from .. import rules
from ..cluster import Cluster
from ..links import RedisLink
from ..model import READ, Operation, Rule
from .modelled import ModelledWorkload
from .workload import Target

OBJECTS = 4
ACCOUNTS = 4
PAY_IF_COVERED = """\
if tonumber(redis.call('GET', KEYS[1]) or 0) < tonumber(ARGV[1]) then return false end
return {redis.call('DECRBY', KEYS[1], ARGV[1]), redis.call('INCRBY', KEYS[2], ARGV[1])}
"""


class SharedObjects(ModelledWorkload[RedisLink]):
    clients = 2

    def __init__(self, name: str, cluster: Cluster, database: int, rule: Rule, empty: Hashable) -> None:
        super().__init__(name, cluster, rule, empty)
        self.database = database
        self.keys = [f"{rule.__name__}:{number}" for number in range(OBJECTS)]
        for key in self.keys:
            self.track(key)

    def connect(self, target: Target) -> RedisLink:
        return RedisLink(target.nodes, self.recorder, self.name, self.database)


class Queues(SharedObjects):
    """A job moves from the waiting list to the active one, and is then removed. Short queues often run empty, and block a consumer."""

    clients = 3
    steps_per_second = 3

    def __init__(self, name: str, cluster: Cluster, database: int) -> None:
        super().__init__(name, cluster, database, rules.queue, ((), ()))

    def step(self, link: RedisLink) -> None:
        key = random.choice(self.keys)
        waiting, active = next(iter(self.models[key].states()), ((), ()))
        if random.random() < 0.1:
            self.call(link, key, READ)
        elif random.random() < len(active) / 4:
            self.call(link, key, ("finish", random.choice(active)))
        elif random.random() * 4 ** self.keys.index(key) > len(waiting) + 0.3:
            self.call(link, key, ("push", uuid.uuid4().hex[:16]))
        else:
            self.call(link, key, ("take",))

    def send(self, link: RedisLink, key: str, operation: Operation) -> Hashable:
        waiting, active = f"{key}:waiting", f"{key}:active"
        reply: Hashable
        match operation:
            case ("push", job):
                reply = link.run("RPUSH", waiting, job)
            case ("take",):
                reply = link.run("BLMOVE", waiting, active, "LEFT", "RIGHT", 0.1)
            case ("finish", job):
                reply = link.run("LREM", active, 0, job)
            case _:
                reply = link.transact(("LRANGE", waiting, 0, -1), ("LRANGE", active, 0, -1))
        return reply


class Transfers(SharedObjects):
    steps_per_second = 1.5

    def __init__(self, name: str, cluster: Cluster, database: int) -> None:
        super().__init__(name, cluster, database, rules.bank, (0,) * ACCOUNTS)

    def step(self, link: RedisLink) -> None:
        payment = *random.sample(range(ACCOUNTS), 2), random.randint(1, 1000)
        self.call(link, random.choice(self.keys), random.choice([READ, ("pay", *payment), ("pay if covered", *payment)]))

    def send(self, link: RedisLink, key: str, operation: Operation) -> Hashable:
        accounts = [f"{key}:{number}" for number in range(ACCOUNTS)]
        reply: Hashable
        match operation:
            case ("pay", payer, payee, amount):
                reply = link.transact(("DECRBY", accounts[payer], amount), ("INCRBY", accounts[payee], amount))
            case ("pay if covered", payer, payee, amount):
                reply = link.run("EVAL", PAY_IF_COVERED, 2, accounts[payer], accounts[payee], amount)
            case _:
                reply = tuple(int(balance or 0) for balance in link.run("MGET", *accounts))
        return reply


class Counters(SharedObjects):
    steps_per_second = 2

    def __init__(self, name: str, cluster: Cluster, database: int) -> None:
        super().__init__(name, cluster, database, rules.counter, 0)

    def step(self, link: RedisLink) -> None:
        # Different amounts tell which of several unknown increments has run.
        self.call(link, random.choice(self.keys), READ if random.random() < 0.3 else ("add", random.randint(1, 1000)))

    def send(self, link: RedisLink, key: str, operation: Operation) -> Hashable:
        return int((link.run("GET", key) or 0) if operation == READ else link.run("INCRBY", key, operation[1]))
