"""Values that follow from their unique names, so that a model keeps only the name, and a reader can check each byte."""

import zlib

from ..links import WrongReply


def value_of(name: str) -> str:
    """About 7 kB on average, which fills a segment of each node's log several times an hour."""
    number = zlib.crc32(name.encode())
    size = 200_000 if number % 100 == 99 else 20_000 if number % 5 == 0 else 1000
    return (f"{name} " * (size // len(name)))[:size]


def name_of(value: str) -> str:
    name = value.partition(" ")[0]
    if not name or value != value_of(name):
        raise WrongReply(f"a value of {len(value)} bytes was never written: {value[:100]!r}")
    return name
