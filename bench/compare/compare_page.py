"""The result of compare.py as a page with tables and a plot."""

import datetime
import os
import pathlib
import statistics
import sys

STEAL_MAX = 0.10
PACED = "akkakv at 70 %"
LEFT, WIDTH, PITCH = 130, 520, 18

SYSTEMS = """\
| System | Processes | Protocol | A write is acknowledged when | A read asks |
|---|---:|---|---|---|
| akkakv, akkakv-http | 3 | RESP, HTTP | two nodes have synced it | two nodes |
| akkakv-interval | 3 | RESP | two nodes have written it | |
| redis-waitaof | 3 | RESP, with WAITAOF 1 1 | the primary and a replica have synced it | |
| redis-always | 3 | RESP, without WAIT | the primary has synced it | |
| redis-everysec | 3 | RESP, without WAIT | the primary has written it | |
| redis-single, garnet, memcached | 1 | their own | it is in memory | one process |
| etcd | 3 | gRPC | two nodes have synced it | a majority, linearizably |"""


def title(workload):
    name = {0: "Writes", 1: "Reads"}.get(workload.reads, f"{workload.reads:.0%} reads")
    return (f"{name}, pipeline {workload.pipeline}, {workload.connections} connections, "
            f"{workload.data.keys:,} keys of {workload.data.value_bytes} B, {workload.distribution}")


def median(rows, figure="rate"):
    return statistics.median(row[figure] for row in rows)


def valid(rounds):
    """Without the systems that had an error or a miss in any round."""
    return {name: rows for name, rows in rounds.items() if not any(row["void"] for row in rows)}


def ratio_of(ours, others):
    """Of the medians, with the range of the single rounds."""
    each = sorted(our["rate"] / other["rate"] for our, other in zip(ours, others))
    return f"{median(ours) / median(others):.2f} ({each[0]:.2f} to {each[-1]:.2f})"


def table(rounds, generators):
    yield f"| system | operations/s | range | akkakv ÷ this | p50 ms | p99 ms | p99.9 ms | most CPU steal | by {' | by '.join(generators)} |"
    yield "|---|" + "---:|" * (7 + len(generators))
    for name, rows in rounds.items():
        if name not in valid(rounds):
            yield f"| {name} | invalid: {max(row['void'] for row in rows)} |" + " |" * (6 + len(generators))
            continue
        rates, steal = sorted(row["rate"] for row in rows), max(row["steal"] for row in rows)
        ratio = ratio_of(rounds["akkakv"], rows) if "akkakv" in valid(rounds) and name not in ("akkakv", PACED) else ""
        check = " | ".join(f"{median(rows, generator):,.0f}" if rows[0].get(generator) else "" for generator in generators)
        latencies = " | ".join(f"{median(rows, figure):.2f}" for figure in ("p50", "p99", "p999"))
        yield (f"| {name} | {median(rows):,.0f} | {rates[0]:,.0f} to {rates[-1]:,.0f} | {ratio} | {latencies} | "
               f"{steal:.0%}{', too much' if steal > STEAL_MAX else ''} | {check} |")


def is_paced(workload):
    return (workload.connections, workload.data.value_bytes) == (50, 100)


def tail(rounds):
    if PACED in rounds:
        ratio = statistics.median(row["p999"] / row["p50"] for row in rounds[PACED])
        yield f"\nAt 70 % of the highest load, p99.9 is {ratio:.1f} times the median."


def plot(results):
    height = PITCH * sum(len(valid(rounds)) + 2 for rounds in results.values())
    yield f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {LEFT + WIDTH + 80} {height}" font-family="sans-serif" font-size="12">'
    yield '<rect width="100%" height="100%" fill="white"/>'
    top = -PITCH
    for workload, rounds in results.items():
        top += 2 * PITCH
        yield f'<text x="4" y="{top}" font-weight="bold">{title(workload)}: operations a second</text>'
        for name, rows in valid(rounds).items():
            top += PITCH
            width = WIDTH * median(rows) / max(map(median, valid(rounds).values()))
            yield f'<text x="{LEFT - 6}" y="{top}" text-anchor="end">{name}</text>'
            yield f'<rect x="{LEFT}" y="{top - 11}" width="{width:.0f}" height="13" fill="{"#0072b2" if "akkakv" in name else "#aaa"}"/>'
            yield f'<text x="{LEFT + width + 6:.0f}" y="{top}">{median(rows):,.0f}</text>'
    yield "</svg>\n"


def write(options, results, sync_micros, versions):
    """Writes the page and its plot, and returns the page."""
    picture = pathlib.Path(options.page).with_suffix(".svg")
    picture.parent.mkdir(parents=True, exist_ok=True)
    picture.write_text("\n".join(plot(results)), encoding="utf-8")
    # The first two arguments are those that run.sh adds.
    lines = [
        "# AkkaKv beside other systems", "",
        f"`{' '.join(['bench/compare/run.sh sweep', *sys.argv[3:]])}` wrote this page on {datetime.date.today()}.",
        f"The systems and the load generator share {os.cpu_count()} cores; a sync takes {sync_micros:.0f} µs. {versions}",
        f"Figures are medians of {options.rounds} rounds of {options.seconds:g} s, measured in turns.",
        f"The load average at the end was {os.getloadavg()[0]:.1f}. The generators in the last columns send all their requests to one node.", "",
        SYSTEMS, "", f"![Operations a second]({picture.name})",
    ]
    for workload, rounds in results.items():
        lines += ["", f"## {title(workload)}", "", *table(rounds, options.generators), *tail(valid(rounds))]
    page = "\n".join([*lines, ""])
    pathlib.Path(options.page).write_text(page, encoding="utf-8")
    return page
