"""Reads events of the Linux kernel. It needs root and a mounted tracefs (mount -t tracefs none /sys/kernel/tracing)."""

import os
import pathlib
import re
import time

from pauses import Span

TRACING = pathlib.Path("/sys/kernel/tracing/instances")


class KernelTrace:
    """Traces while it is entered as a context."""

    def __init__(self, name, events, condition):
        self.name, self.events, self.condition = name, events, condition
        self.instance = TRACING / f"akkakv-{os.getpid()}-{name.replace(' ', '-')}"

    def __enter__(self):
        try:
            self.instance.mkdir()
            (self.instance / "trace_clock").write_text("mono")
            for event in self.events:
                (self.instance / f"events/{event}/filter").write_text(self.condition)
                (self.instance / f"events/{event}/enable").write_text("1")
        except OSError as error:
            print(f"{self.name.capitalize()} are not traced, because that needs root, tracefs and Linux 6.4: {error}", flush=True)
            self.__exit__()
        return self

    def __exit__(self, *_):
        if self.is_traced():
            self.instance.rmdir()

    def is_traced(self):
        return os.path.exists(self.instance)

    def find(self, pattern):
        """The time of each matching event in seconds since 1970, followed by the groups of the pattern. Old events are overwritten."""
        text = (self.instance / "trace").read_text() if self.is_traced() else ""
        offset = time.time() - time.monotonic()
        return [(float(at) + offset, *groups) for at, *groups in re.findall(rf"([\d.]+): {pattern}", text)]


class Discards(KernelTrace):
    """The requests that free the blocks of deleted files. A file system may issue them long after the deletion."""

    def __init__(self):
        super().__init__("discards", ["block/block_rq_issue", "block/block_rq_complete"], 'rwbs ~ "*D*"')

    def all(self):
        """None when there are none, because the trace may then be broken."""
        return list(requests_of(self.find(r"block_rq_(issue|complete): (\S+) .*?\(\) (\d+) "), time.time())) or None


def requests_of(events, now):
    """Yields the time that each request spent at its device. One that has not completed lasts until now."""
    issued = {}
    for at, edge, *place in events:
        if edge == "issue":
            issued.setdefault(tuple(place), at)
        elif (began := issued.pop(tuple(place), None)) is not None:
            yield Span(began, at, at - began)
    yield from (Span(began, now, now - began) for began in issued.values())
