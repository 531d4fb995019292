import sys

import redis

client = redis.RedisCluster(host="127.0.0.1", port=int(sys.argv[1]))
keys = [f"key-{number}" for number in range(50)]
assert len({client.get_node_from_key(key).port for key in keys}) == 3
assert all(client.set(key, key) for key in keys)
assert sorted(key.decode() for key in set(client.scan_iter("key-*"))) == sorted(keys)
