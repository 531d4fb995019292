import sys

import redis

client = redis.Redis(host="127.0.0.1", port=int(sys.argv[1]), db=1)
assert client.flushdb()
assert client.mset({f"key-{number}": number for number in range(50)})
assert sorted(int(value) for value in client.mget(client.scan_iter("key-*"))) == list(range(50))
assert client.pipeline().incr("rate").expire("rate", 600).execute() == [1, True]
assert client.pipeline(transaction=False).set("a", b"\xff").get("a").get("b").execute() == [True, b"\xff", None]
assert client.info()["role"] == "master"
assert client.command()["get"]["arity"] == 2
assert str(client.client_id()) in [each["id"] for each in client.client_list()]
assert client.config_set("slowlog-log-slower-than", 0) and client.get("a")
assert client.slowlog_get(1)[0]["command"] == b"GET a"
