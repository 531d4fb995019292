#!/usr/bin/env python3
"""Draws the ratios of docs/reference/performance.md as docs/images/ratios.svg. Run it after a change of those tables."""

import html
import math
import re
from pathlib import Path

DOCS = Path(__file__).resolve().parents[2] / "docs"
# Rows with several results are left out. Of a range, the lower end is drawn.
ROW = re.compile(r"^\| ([^|]+ ÷ (?:redis|etcd)[^|]*) \| ([\d.]+)(?: to [\d.]+)? \|", re.MULTILINE)
TICKS = (0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10)
WIDTH, LEFT, RIGHT, TOP, ROW_HEIGHT = 840, 390, 810, 40, 24


def x_of(ratio: float) -> int:
    """The scale is logarithmic, so that half and twice the speed have bars of the same length."""
    return round(LEFT + (RIGHT - LEFT) * math.log(ratio / TICKS[0], TICKS[-1] / TICKS[0]))


def text(x: int, y: int, anchor: str, content: str) -> str:
    return f'<text x="{x}" y="{y}" text-anchor="{anchor}">{html.escape(content)}</text>'


def main() -> None:
    page = (DOCS / "reference/performance.md").read_text(encoding="utf-8")
    rows = sorted(((float(ratio), title) for title, ratio in ROW.findall(page)), reverse=True)
    bottom = TOP + ROW_HEIGHT * len(rows)
    lines = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{bottom + 30}" font-family="sans-serif" font-size="13">',
        '<rect width="100%" height="100%" fill="white"/>',
        text(x_of(1) - 10, TOP - 14, "end", "AkkaKv is slower"),
        text(x_of(1) + 10, TOP - 14, "start", "AkkaKv is faster"),
    ]
    for tick in TICKS:
        lines += [f'<path d="M{x_of(tick)} {TOP}V{bottom}" stroke="#ccc"/>', text(x_of(tick), bottom + 18, "middle", str(tick))]
    for number, (ratio, title) in enumerate(rows):
        y, color = TOP + ROW_HEIGHT * number + ROW_HEIGHT // 2, "#0072b2" if ratio >= 1 else "#d55e00"
        lines += [text(LEFT - 10, y + 4, "end", title), f'<path d="M{x_of(1)} {y}H{x_of(ratio)}" stroke="{color}" stroke-width="14"/>']
    (DOCS / "images/ratios.svg").write_text("\n".join([*lines, "</svg>\n"]), encoding="utf-8")


if __name__ == "__main__":
    main()
