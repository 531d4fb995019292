"""The conditions that a soak must meet. Each returns its problems, so that an empty list means that it holds."""

import collections
import re
import statistics

RESIDENT_GROWTH_MAX = 1.1
SAME_LINES_MAX = 10
MINUTE = 60

# A kill, a pause and a termination. A shorter time would compare a node that has just restarted with one that has not.
ROUND_SECONDS = 90

STAMP = re.compile(r"^(\d{4}-\d\d-\d\d)T(\d\d):(\d\d):(\d\d(?:\.\d+)?)Z ")
NUMBER = re.compile(r"\d+")


def lost_writes(acknowledged, errors):
    """Acknowledged writes that reads miss, and values that must not be there."""
    if acknowledged == 0:
        return ["no write was acknowledged, so the run shows nothing"]
    return errors


def resident_memory(samples, baseline):
    """Compares the memory of each node in the last round of faults with that of the round after `baseline`.

    `samples` has (seconds since the start, node, kilobytes). Medians, because a garbage collection moves single samples.
    """
    problems = []
    end = max((when for when, _, _ in samples), default=0)
    for node in sorted({node for _, node, _ in samples}):
        before, after = median_of(samples, node, baseline), median_of(samples, node, end - ROUND_SECONDS)
        if before is None or after is None:
            problems.append(f"{node} has no samples of its memory in one of the two rounds")
        elif after > RESIDENT_GROWTH_MAX * before:
            problems.append(f"{node} grew from {before // 1024} to {after // 1024} MiB, {after / before:.2f} times")
    return problems


def median_of(samples, node, begin):
    sizes = [size for when, name, size in samples if name == node and begin <= when <= begin + ROUND_SECONDS]
    return statistics.median(sizes) if sizes else None


def repeated_lines(name, lines):
    """Lines that one node logged more than ten times within any minute, when times and numbers are ignored."""
    recent, worst, now = collections.defaultdict(collections.deque), collections.Counter(), 0.0
    for line in lines:
        stamp = STAMP.match(line)
        if stamp:
            _, hours, minutes, seconds = stamp.groups()
            now = int(hours) * 3600 + int(minutes) * 60 + float(seconds)
        text = NUMBER.sub("0", line[stamp.end():] if stamp else line).strip()
        times = recent[text]
        times.append(now)
        # The second condition is true after midnight.
        while now - times[0] >= MINUTE or times[0] > now:
            times.popleft()
        worst[text] = max(worst[text], len(times))
    return [f"{name} logged {count} times in a minute: {text}" for text, count in worst.most_common() if count > SAME_LINES_MAX and text]
