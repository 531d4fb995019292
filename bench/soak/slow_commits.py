"""Reads the slow commits from the facts of a store, and finds out what each waited for."""

import collections
import datetime
import re

THRESHOLD_MILLIS = 50
TEXT = re.compile(
    r"(\S+)Z: (\d+) ms to write and (\d+) ms to sync, (\d+) ms for maintenance, including (\d+) ms of garbage collection( \(full\))?")

SlowCommit = collections.namedtuple(
    "SlowCommit",
    "node ended millis report_millis pause_millis collection_millis had_full_collection compaction_millis rest_millis discard_millis")

# Lists of spans. Discards are None when they were not traced.
Observations = collections.namedtuple("Observations", "reports pauses compactions rests discards", defaults=((), (), (), (), None))


def between(node, old_facts, new_facts, seen):
    """A store remembers only its latest slow commits, so there may be fewer than it has counted."""
    count = int(new_facts["slowCommits"]) - int(old_facts["slowCommits"])
    for time, *parts, collection, full in TEXT.findall(new_facts["lastSlowCommits"])[-count:] if count else []:
        ended, millis = datetime.datetime.fromisoformat(f"{time}+00:00"), sum(map(int, parts))
        first, last = ended.timestamp() - millis / 1000, ended.timestamp()
        reported, rested = (sum(overlaps(spans, first, last)) for spans in (seen.reports, seen.rests))
        paused = max(overlaps(seen.pauses, first, last), default=0)
        compacted = 1000 * sum(work.seconds for work in seen.compactions if work.ended >= first and work.began <= last)
        discarded = None if seen.discards is None else sum(overlaps(seen.discards, first, last))
        yield SlowCommit(node, ended, millis, reported, paused, int(collection), bool(full), compacted, rested, discarded)


def overlaps(spans, first, last):
    """In milliseconds."""
    return [1000 * max(0, min(last, span.ended) - max(first, span.began)) for span in spans]


def bound_by_other_causes(commit):
    """Only the longest of the other causes is subtracted, because they may overlap.

    A garbage collection takes long when it waits for a core. So the time in which any node's compaction had one is added again.
    """
    return commit.millis - max(commit.report_millis, commit.pause_millis, commit.collection_millis) + commit.compaction_millis


def bound_by_activity(commit):
    """The time in which any compaction was awake, plus that of all discards.

    A compaction syncs what it writes before it sleeps. But the file system may discard a deleted file's blocks later, so without their
    trace a rest excuses nothing. This is an estimate: it omits the metadata of renames and truncations, the event loops' work for a
    compaction, and page reports of the cache that it has freed.
    """
    return commit.millis if commit.discard_millis is None else commit.millis - commit.rest_millis + commit.discard_millis


def wait_for_compaction(commit):
    """At most so many milliseconds."""
    return min(commit.millis, bound_by_other_causes(commit), bound_by_activity(commit))
