"""Writes until the key "stop" exists, and then reads each key whose write was acknowledged."""

import itertools
import sys

import redis

client = redis.Redis(host="127.0.0.1", port=int(sys.argv[1]))
acknowledged = []
for number in itertools.count():
    try:
        client.set(key := f"python-{number}", key)
        acknowledged.append(key)
        client.set("python", number)
        if client.exists("stop"):
            break
    except redis.ResponseError as error:
        assert str(error).startswith(("INDETERMINATE ", "TRYAGAIN ")), error
assert client.mget(acknowledged) == [key.encode() for key in acknowledged]
