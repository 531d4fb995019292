"""Prints what all parts of a soak have shown."""

import collections
import pathlib

import verdict

from . import growth
from .ledger import Condition, Ledger

PROBLEMS_SHOWN = 10
MIB = 1 << 20
HOURS_NEEDED = {Condition.REAPING: growth.BASELINE_HOUR, Condition.GROWTH: growth.BASELINE_HOUR + 1}


def print_figures(ledger: Ledger, hour_seconds: float, directory: pathlib.Path) -> None:
    clock, parts = ledger.load("clock", 0), collections.Counter(part["has_ended"] for part in ledger.rows("part"))
    faulty = sum(window["ended"] - window["began"] for window in ledger.rows("window"))
    print(f"\n{clock / 60:.1f} minutes under load, {faulty / 60:.1f} of them with a fault.")
    print(f"{parts[False]} parts began, and {parts[True]} of them ended with their audit.")
    steps = collections.defaultdict(list)
    for step in ledger.rows("step"):
        steps[step["name"]].append(f"{step['seconds']:.0f}")
    print("\nSteps, and their seconds:", *(f"  {name}: {', '.join(seconds)}" for name, seconds in steps.items()), sep="\n")
    outcomes = collections.defaultdict(list)
    for (workload, outcome), count in ledger.load("outcomes", collections.Counter()).most_common():
        outcomes[workload].append(f"{outcome} {count:,}")
    print("\nRequests that succeeded, and that failed in each fault:")
    print(*(f"  {workload}: {'; '.join(counts)}" for workload, counts in sorted(outcomes.items())), sep="\n")
    print("\nDistinct ids:", "; ".join(f"{scheme} {count:,}" for scheme, count in ledger.count_ids().items()))
    print("\nMedians by hour; memory and files after a compaction in MiB:")
    for (node, measure), hours in sorted(growth.medians_of(ledger.rows("sample"), hour_seconds).items()):
        unit = 1 if measure == "descriptors" else MIB
        print(f"  {node} {measure:12}", *(f"{hours[hour] / unit:5.0f}" if hour in hours else "    -" for hour in range(1, max(hours) + 1)))
    for log in sorted(directory.glob("node-*.log")):
        for line in verdict.repeated_lines(log.stem, log.read_text(errors="replace").splitlines()):
            print(f"Note: {line[:200]}")


def judge(ledger: Ledger, hour_seconds: float, nodes: list[str]) -> bool:
    """Prints each condition with its problems, and returns whether all hold."""
    problems: dict[Condition, list[str]] = {condition: [] for condition in Condition}
    for finding in ledger.rows("finding"):
        problems[Condition[finding["condition"]]].append(finding["text"])
    whole_hours = int(ledger.load("clock", 0) // hour_seconds)
    samples = ledger.rows("sample")
    problems[Condition.GROWTH] = growth.problems_of(growth.medians_of(samples, hour_seconds), nodes, whole_hours)
    for hour in growth.hours_without_reaping(samples, hour_seconds, nodes[0], whole_hours):
        problems[Condition.REAPING].append(f"the dead keys of {nodes[0]} never fell to half in hour {hour}")
    parts = ledger.rows("part")
    if not parts or not parts[-1]["has_ended"]:
        problems[Condition.INCOMPLETE].append("the last part has not ended with its audit; continue the soak")
    print()
    for condition, found in problems.items():
        if whole_hours < HOURS_NEEDED.get(condition, 0):
            print(f"{'open':6}  {condition}: this needs {HOURS_NEEDED[condition]} hours")
            continue
        print(f"{'FAILED' if found else 'ok':6}  {condition}", *(f"          {one}" for one in found[:PROBLEMS_SHOWN]), sep="\n")
        if len(found) > PROBLEMS_SHOWN:
            print(f"          and {len(found) - PROBLEMS_SHOWN} more")
    return not any(problems.values())
