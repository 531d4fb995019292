"""Finds the lines that a node logs too often."""

import collections
import re

SAME_LINES_MAX = 10
MINUTE = 60

STAMP = re.compile(r"^(\d{4}-\d\d-\d\d)T(\d\d):(\d\d):(\d\d(?:\.\d+)?)Z ")
NUMBER = re.compile(r"\d+")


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
