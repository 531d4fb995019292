"""Compares what each node uses in each hour with the second hour. The first has the upgrade, and fills the caches."""

import collections
import statistics
from typing import Any

CHANGE_MAX = 0.1
BASELINE_HOUR = 2
MEASURES = ("memory", "descriptors", "files")

# By node and measure, then by hour from 1.
Medians = dict[tuple[str, str], dict[int, float]]


def medians_of(samples: list[dict[str, Any]], hour_seconds: float) -> Medians:
    """Medians, because a garbage collection or a restart moves single samples.

    Files count only just after a compaction, and without the empty segment that exists while the active one is more than half full.
    """
    values: dict[tuple[str, str], dict[int, list[int]]] = collections.defaultdict(lambda: collections.defaultdict(list))
    for sample in samples:
        for measure in MEASURES:
            if measure != "files" or sample["has_compacted"]:
                spare = sample["spare"] if measure == "files" else 0
                values[sample["node"], measure][int(sample["clock"] // hour_seconds) + 1].append(sample[measure] - spare)
    return {key: {hour: statistics.median(found) for hour, found in hours.items()} for key, hours in values.items()}


def hours_without_reaping(samples: list[dict[str, Any]], hour_seconds: float, node: str, whole_hours: int) -> list[int]:
    """Dead keys are too small to show in the other measures within hours. The node must be one that never loses its disk."""
    peak, reaped = 0, set()
    for sample in (sample for sample in samples if sample["node"] == node):
        if sample["deadKeys"] < peak / 2:
            reaped.add(int(sample["clock"] // hour_seconds) + 1)
            peak = 0
        peak = max(peak, sample["deadKeys"])
    return [hour for hour in range(BASELINE_HOUR, whole_hours + 1) if hour not in reaped]


def problems_of(medians: Medians, nodes: list[str], whole_hours: int) -> list[str]:
    problems = []
    for node in nodes:
        for measure in MEASURES:
            hours = medians.get((node, measure), {})
            for hour in range(BASELINE_HOUR + 1, whole_hours + 1):
                if not {BASELINE_HOUR, hour} <= hours.keys():
                    problems.append(f"{node} has no sample of its {measure} in hour {BASELINE_HOUR} or {hour}")
                elif abs(hours[hour] - hours[BASELINE_HOUR]) > CHANGE_MAX * hours[BASELINE_HOUR]:
                    problems.append(f"{node}, {measure}: hour {hour} has {hours[hour] / hours[BASELINE_HOUR]:.2f} times the second hour's")
    return problems
