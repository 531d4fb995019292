"""Reads the slow commits from the facts of a store, and finds out how long each waited for a page report."""

import collections
import datetime
import re

THRESHOLD_MILLIS = 50
TEXT = re.compile(r"(\S+)Z: (\d+) ms to write and (\d+) ms to sync, including (\d+) ms of garbage collection( \(full\))?")

SlowCommit = collections.namedtuple("SlowCommit", "node ended millis report_millis collection_millis had_full_collection")


def between(node, old_facts, new_facts, reports):
    """A store remembers only its latest slow commits, so there may be fewer than it has counted."""
    count = int(new_facts["slowCommits"]) - int(old_facts["slowCommits"])
    for time, write, sync, collection, full in TEXT.findall(new_facts["lastSlowCommits"])[-count:] if count else []:
        ended, millis = datetime.datetime.fromisoformat(f"{time}+00:00"), int(write) + int(sync)
        overlap = sum(report.overlap(ended.timestamp() - millis / 1000, ended.timestamp()) for report in reports)
        yield SlowCommit(node, ended, millis, 1000 * overlap, int(collection), bool(full))


def is_due_to_host(commit):
    """Garbage collections and waits for a core are not excused, because a compaction may cause them."""
    return commit.report_millis > 0 and commit.millis - commit.report_millis <= THRESHOLD_MILLIS
