#!/usr/bin/env python3
"""Jobs a second of BullMQ on three nodes, beside a Redis with two replicas that syncs each write.

Both get three producers and three workers. BullMQ sends no WAIT, so Redis acknowledges a job before a replica has it.
Build the server first, and set NODE_PATH to a folder with bullmq and ioredis.
"""

import argparse
import json
import statistics
import subprocess
import tempfile
from pathlib import Path

import compare
import ordered

ROOT = Path(__file__).resolve().parents[2]
LOAD = ROOT / "tests/AkkaKv.Cluster.Tests/Redis/Scripts/jobs.js"


def rate(system: compare.System, jobs: int) -> float:
    lines = subprocess.check_output(["node", str(LOAD), str(jobs), *map(str, (3 * system.ports)[:3])], text=True, timeout=600)
    result = json.loads(lines.splitlines()[-1])
    if result["errors"]:
        raise SystemExit(f"{system.name} has replied with errors: {result['errors']}")
    return float(result["perSecond"])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3, help="after one that warms up")
    parser.add_argument("--jobs", type=int, default=3000, help="in a round")
    parser.set_defaults(root=ROOT)
    options = parser.parse_args()
    systems: list[compare.System] = []
    with tempfile.TemporaryDirectory(prefix="akkakv-jobs-") as data:
        try:
            for name, start in (("akkakv", compare.start_akkakv), ("redis-always", compare.start_redis)):
                systems.append(start(options, name, f"{data}/{name}")[0])
                for port in systems[-1].ports:
                    ordered.seconds_until_served(port)
            rates = [[rate(system, options.jobs) for system in systems] for _ in range(1 + options.rounds)]
        finally:
            for system in systems:
                system.stop()
    ours, redis = (statistics.median(each) for each in zip(*rates[1:], strict=True))
    print(f"| AkkaKv jobs/s | Redis jobs/s | AkkaKv ÷ Redis |\n|---:|---:|---:|\n| {ours:,.0f} | {redis:,.0f} | {ours / redis:.2f} |")


if __name__ == "__main__":
    main()
