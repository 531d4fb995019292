"""The result of churn.py as a page with a table and plots."""

import datetime
import itertools
import os
import pathlib
import statistics

import slow_commits

COUNTERS = ["commits", "slowCommits", "compactions"]
SEGMENT_BYTES = 64 << 20
COLOURS = ["#0072b2", "#009e73", "#d55e00"]
LEFT, WIDTH, HEIGHT, PITCH = 60, 720, 110, 160

BOUNDS = {
    "The commit, less the longest of the three other causes, plus the compactions on a core": slow_commits.bound_by_other_causes,
    "The time awake, plus the time of the disk's discards": slow_commits.bound_by_activity,
}

HEADER = """| keys | compaction | ops/s | p50 | p99 | p99.9 | ops/s at a restart | p99.9 at a restart | restart, s | files ÷ live, most \
| compactions | commits over 50 ms | failed requests |
|---|---|""" + "---:|" * 11


def millis(report, percentile):
    """Of reads or of writes, whichever are slower."""
    return max(report["reads"][percentile], report["writes"][percentile]) / 1000


def median(slices, half, percentile=None):
    return statistics.median(millis(each[half], percentile) if percentile else each[half]["operationsPerSecond"] for each in slices)


def total(slices, name):
    return sum(each[name] for each in slices)


def reports(slices):
    return [each[half] for each in slices for half in ("restarting", "steady")]


def phases(slices):
    return {phase: list(group) for phase, group in itertools.groupby(slices, lambda each: (each["distribution"], each["compacts"]))}


def with_and_without(slices):
    return ([each for each in slices if each["compacts"] == compacts] for compacts in (True, False))


def row(slices):
    cells = [
        slices[0]["distribution"], "on" if slices[0]["compacts"] else "off", f"{median(slices, 'steady'):,.0f}",
        *(f"{median(slices, 'steady', percentile):.1f}" for percentile in ("p50", "p99", "p999")),
        f"{median(slices, 'restarting'):,.0f}", f"{median(slices, 'restarting', 'p999'):.1f}",
        f"{statistics.median(each['restartSeconds'] for each in slices):.1f}",
        f"{max(each['fileBytes'] / each['liveBytes'] for each in slices):.2f}", str(total(slices, "compactions")),
        f"{total(slices, 'slowCommits')} of {total(slices, 'commits'):,}", str(sum(sum(report["errors"].values()) for report in reports(slices))),
    ]
    return f"| {' | '.join(cells)} |"


def unexplained(slices, bound=slow_commits.wait_for_compaction):
    """Counts the commits whose bound exceeds the threshold. A store lists only its latest slow commits; all others count too."""
    waits = [bound(commit) for each in slices for commit in each["slow"]]
    return total(slices, "slowCommits") - sum(wait <= slow_commits.THRESHOLD_MILLIS for wait in waits)


def goals(slices):
    """Whether each goal is met, and its figures."""
    on, off = with_and_without(slices)
    for distribution in ("uniform", "zipf"):
        working = [each for each in phases(slices)[distribution, True] if each["steadyCompactions"]]
        ratio = median(working, "steady", "p999") / median(phases(slices)[distribution, False], "steady", "p999") if working else float("nan")
        yield ratio <= 2, f"p99.9 in the {len(working)} slices with compactions is {ratio:.2f} times that without ({distribution})"
    waiting = unexplained(on)
    yield waiting == 0, (
        f"{waiting} commits may have waited more than 50 ms for a compaction. For any reason, "
        f"{total(on, 'slowCommits')} took that long with compaction and {total(off, 'slowCommits')} without")
    share = max(each["fileBytes"] / (2 * each["liveBytes"] + 2 * SEGMENT_BYTES) for each in on)
    yield share <= 1, f"the files took at most {share:.0%} of twice the live data and two segments"
    misses = sum(report["misses"] for report in reports(slices))
    yield misses == 0, f"{misses} reads found no value"


def slow_table(slices):
    """Shows whether slow commits come with compactions, with pauses of the machine (pauses.py) or with page reports (page_reports.py)."""
    if not total(slices, "slowCommits"):
        return
    on, off = with_and_without(slices)
    yield "These are the slow commits, in milliseconds. During a page report the host takes memory back and stops the disk."
    yield "*Awake* is the time in which any compaction's thread ran, waited for a core or the disk, or was unknown."
    yield f"In the whole run the compactions took {total(slices, 'compactionSeconds'):.0f} s of processor time."
    yield "The last column is the smaller of two estimates of the longest wait for a compaction:\n"
    for text, bound in BOUNDS.items():
        yield f"- {text}. Alone, it exceeds 50 ms for {unexplained(on, bound)} commits with compaction and {unexplained(off, bound)} without."
    yield ("\n| slice | compactions | node | ended | commit | page report | pause of a core | garbage collection | compactions on a core "
           "| awake | discards | at most |")
    yield "|---:|---:|---|---|" + "---:|" * 8
    for number, each in enumerate(slices, 1):
        for commit in sorted(each["slow"], key=lambda commit: commit.ended):
            report = f"{commit.report_millis:.0f}" if each["tracesReports"] else "unknown"
            discards = "unknown" if commit.discard_millis is None else f"{commit.discard_millis:.0f}"
            yield (f"| {number} | {each['compactions']} | {commit.node} | {commit.ended:%H:%M:%S} | {commit.millis} | {report} "
                   f"| {commit.pause_millis:.0f} | {commit.collection_millis}{', full' * commit.had_full_collection} "
                   f"| {commit.compaction_millis:.0f} | {commit.millis - commit.rest_millis:.0f} | {discards} "
                   f"| {slow_commits.wait_for_compaction(commit):.0f} |")
    yield ""


def plot(top, title, series):
    most = max(max(values) for values in series.values())
    legend = "".join(f'<tspan dx="14" fill="{colour}">{name}</tspan>' for name, colour in zip(series, COLOURS))
    yield f'<g transform="translate({LEFT},{top})"><text y="-8"><tspan font-weight="bold">{title}</tspan>{legend}</text>'
    yield f'<path d="M0,0V{HEIGHT}H{WIDTH}" fill="none" stroke="#888"/>'
    yield f'<text x="-6" y="8" text-anchor="end">{most:,.{0 if most > 99 else 1}f}</text><text x="-6" y="{HEIGHT}" text-anchor="end">0</text>'
    for values, colour in zip(series.values(), COLOURS):
        points = " ".join(f"{(at + 0.5) * WIDTH / len(values):.0f},{HEIGHT * (1 - value / most):.1f}" for at, value in enumerate(values))
        yield f'<polyline points="{points}" fill="none" stroke="{colour}" stroke-width="1.5"/>'
    yield "</g>"


def plots(slices, minutes):
    figures = {
        "Space of a node, GB": {name: [each[name + "Bytes"] / 1e9 for each in slices] for name in ("file", "live")},
        "Operations a second": {half: [each[half]["operationsPerSecond"] for each in slices] for half in ("steady", "restarting")},
        "Latency, ms": {name: [millis(each["steady"], name.replace(".", "")) for each in slices] for name in ("p50", "p99", "p99.9")},
        "Restart, s": {"until ready": [each["restartSeconds"] for each in slices]},
    }
    bottom = 20 + PITCH * len(figures)
    yield f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {LEFT + WIDTH + 20} {bottom + 20}" font-family="sans-serif" font-size="12">'
    yield '<rect width="100%" height="100%" fill="white"/>'
    for number, (distribution, compacts) in enumerate(phases(slices)):
        left = LEFT + number * WIDTH / 4
        yield f'<rect x="{left}" width="{WIDTH / 4}" height="{bottom}" fill="{"#f2f2f2" if number % 2 else "white"}"/>'
        yield f'<text x="{left + 4}" y="16">{distribution}, compaction {"on" if compacts else "off"}</text>'
        yield f'<text x="{left}" y="{bottom + 12}">{number * minutes / 4:g} min</text>'
    for number, (title, series) in enumerate(figures.items()):
        yield from plot(55 + number * PITCH, title, series)
    yield "</svg>\n"


def write(options, slices):
    """Writes the page and its plots, and returns the page."""
    picture = pathlib.Path(options.page).with_suffix(".svg")
    picture.write_text("\n".join(plots(slices, options.minutes)), encoding="utf-8")
    page = "\n".join([
        "# The store under churn", "",
        f"`python3 bench/soak/churn.py --minutes {options.minutes:g} --keys {options.keys}` wrote this page on {datetime.date.today()}.",
        f"Three nodes and 32 clients share {os.cpu_count()} cores. Values have 1 KiB; half of the requests are reads and half are overwrites.",
        "Each slice of 30 s has a kill and a restart in its first half; requests that the killed node was handling fail.",
        "Figures are medians of the slices, from their second halves unless they name the restart.",
        "Space is sampled five times a second. Commits and compactions count in both halves, except on the node that restarts.",
        "Latencies are milliseconds, of reads or of writes, whichever are slower.", "",
        HEADER, *(row(phase) for phase in phases(slices).values()), "",
        *(f"- {text}." for _, text in goals(slices)), "",
        *slow_table(slices),
        f"![Space, throughput, latency and restart times]({picture.name})", "",
    ])
    pathlib.Path(options.page).write_text(page, encoding="utf-8")
    return page
