"""Reads the slow commits from the facts of a store, and finds out what each waited for."""

import collections
import datetime
import re

THRESHOLD_MILLIS = 50
TEXT = re.compile(r"(\S+)Z: (\d+) ms to write and (\d+) ms to sync, including (\d+) ms of garbage collection( \(full\))?")

SlowCommit = collections.namedtuple(
    "SlowCommit", "node ended millis report_millis pause_millis collection_millis had_full_collection compaction_millis rest_millis")


def between(node, old_facts, new_facts, reports, pauses, compactions, rests):
    """A store remembers only its latest slow commits, so there may be fewer than it has counted."""
    count = int(new_facts["slowCommits"]) - int(old_facts["slowCommits"])
    for time, write, sync, collection, full in TEXT.findall(new_facts["lastSlowCommits"])[-count:] if count else []:
        ended, millis = datetime.datetime.fromisoformat(f"{time}+00:00"), int(write) + int(sync)
        first, last = ended.timestamp() - millis / 1000, ended.timestamp()
        reported = sum(report.overlap(first, last) for report in reports)
        paused = max([0, *(min(last, pause.ended) - max(first, pause.began) for pause in pauses)])
        compacted = sum(work.seconds for work in compactions if work.ended >= first and work.began <= last)
        rested = sum(max(0, min(last, rest.ended) - max(first, rest.began)) for rest in rests)
        yield SlowCommit(node, ended, millis, 1000 * reported, 1000 * paused, int(collection), bool(full), 1000 * compacted, 1000 * rested)


def wait_for_compaction(commit):
    """At most so many milliseconds. Only the longest of the other causes is subtracted, because they may overlap.

    A garbage collection takes long when it waits for a core. So the time in which any node's compaction had one is added again.
    A rest excuses nothing: the file system may free a file's blocks while the compaction sleeps.
    """
    return min(commit.millis, commit.millis - max(commit.report_millis, commit.pause_millis, commit.collection_millis) + commit.compaction_millis)
