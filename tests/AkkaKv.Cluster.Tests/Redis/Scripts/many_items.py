"""One get of thousands of keys, of which 50 exist, in both protocols."""

import sys

import pylibmc

for binary in (False, True):
    client = pylibmc.Client([f"127.0.0.1:{sys.argv[1]}"], binary=binary)
    for count, length in ((8200, 10), (2750, 240)):
        keys = [f"{binary:d}-{number}".ljust(length, "k") for number in range(count)]
        items = {key: key for key in keys[:: count // 50]}
        assert client.set_multi(items) == []
        assert len(items) == 50
        assert client.get_multi(keys) == items
