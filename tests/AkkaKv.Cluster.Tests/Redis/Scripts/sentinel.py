"""Writes through the master that the Sentinels at the given ports name, and prints each node that has taken a write."""

import contextlib
import sys
import time

from redis import RedisError
from redis.backoff import NoBackoff
from redis.retry import Retry
from redis.sentinel import Sentinel

sentinel = Sentinel(
    [("127.0.0.1", int(port)) for port in sys.argv[1:]],
    sentinel_kwargs={"socket_timeout": 1, "retry": Retry(NoBackoff(), 0)},
)
client = sentinel.master_for("mymaster", socket_timeout=5)
while True:
    with contextlib.suppress(RedisError):
        node: str = client.info("server")["akkakv_node"]
        client.incr("redis-py")
        print(f"akkakv_node:{node}", flush=True)
    time.sleep(0.05)
