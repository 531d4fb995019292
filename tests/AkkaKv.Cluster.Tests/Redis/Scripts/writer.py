"""Writes until the key "stop" exists, and then reads each key whose write was acknowledged."""

import sys

import redis

address, is_cluster = {"host": "127.0.0.1", "port": int(sys.argv[1])}, sys.argv[2] == "cluster"
# redis-py 4.3 fails to refresh its slots when the first of its dynamic startup nodes is dead.
client = redis.RedisCluster(**address, dynamic_startup_nodes=False) if is_cluster else redis.Redis(**address)
acknowledged = []
while True:
    try:
        client.set(key := f"python-{len(acknowledged)}", key)
        acknowledged.append(key)
        client.set("python", len(acknowledged))
        if client.exists("stop"):
            break
    except redis.RedisError as error:
        # A cluster client also has a connection to the killed node.
        assert is_cluster or str(error).startswith(("INDETERMINATE ", "TRYAGAIN ")), error
found = client.mget_nonatomic(acknowledged) if is_cluster else client.mget(acknowledged)
assert found == [key.encode() for key in acknowledged]
