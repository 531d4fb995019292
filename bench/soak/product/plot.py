"""Draws memory, files, descriptors, dead keys and latency over time."""

import collections
import itertools
import math
import pathlib
import statistics
from typing import Any

from matplotlib.figure import Figure

from .ledger import Ledger

MIB = 1 << 20
GAP_SECONDS = 30
PANELS = [
    ("memory", "resident memory, MiB", MIB),
    ("files", "files, MiB\n(dots: after a compaction)", MIB),
    ("descriptors", "descriptors", 1),
    ("deadKeys", "dead keys", 1),
]


def draw(ledger: Ledger, nodes: list[str], path: pathlib.Path) -> None:
    figure = Figure(figsize=(11, 10), layout="constrained")
    *panels, latency = axes = figure.subplots(len(PANELS) + 1, sharex=True)
    samples = ledger.rows("sample")
    for panel, (measure, label, unit) in zip(panels, PANELS, strict=True):
        for node in nodes:
            own = [sample for sample in samples if sample["node"] == node]
            [line] = panel.plot(*_series(_with_gaps(own), measure, unit), linewidth=0.8, label=node)
            if measure == "files":
                panel.plot(*_series([sample for sample in own if sample["has_compacted"]], measure, unit), ".", color=line.get_color())
        panel.set(ylabel=label, ylim=(0, 1.1 * panel.get_ylim()[1]))
    panels[0].legend(ncol=len(nodes), loc="lower right")
    _draw_latency(latency, ledger.rows("latency"))
    for window in ledger.rows("window"):
        for panel in axes:
            panel.axvspan(window["began"] / 60, window["ended"] / 60, color="0.9", linewidth=0, zorder=0)
    latency.set(xlabel="minutes under load; grey: from a fault until the recovery", xlim=(0, None))
    figure.savefig(path, dpi=100)


def _series(samples: list[dict[str, Any]], measure: str, unit: int) -> tuple[list[float], list[float]]:
    return [sample["clock"] / 60 for sample in samples], [sample[measure] / unit for sample in samples]


def _with_gaps(samples: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """No line is drawn while a node is away."""
    result = samples[:1]
    for before, sample in itertools.pairwise(samples):
        result += [dict.fromkeys(sample, math.nan), sample] if sample["clock"] - before["clock"] > GAP_SECONDS else [sample]
    return result


def _draw_latency(panel: Any, rows: list[dict[str, Any]]) -> None:
    moments = collections.defaultdict(list)
    for row in rows:
        moments[row["clock"] / 60].append(row)
    panel.plot(list(moments), [1000 * max(row["p99"] for row in one) for one in moments.values()], "C3", lw=0.6, label="highest p99")
    medians = [1000 * statistics.median(row["median"] for row in one) for one in moments.values()]
    panel.plot(list(moments), medians, "k", lw=0.8, label="middle median")
    panel.set(ylabel="latency of the workloads, ms", yscale="log")
    panel.legend(ncol=2, loc="upper right")
