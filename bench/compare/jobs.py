#!/usr/bin/env python3
"""Jobs a second of BullMQ on three nodes, beside a Redis with two replicas that syncs each write.

Both get three producers and three workers. BullMQ sends no WAIT, so Redis acknowledges a job before a replica has it.
Build the server first, and set NODE_PATH to a folder with bullmq and ioredis.
"""

import argparse
import json
import statistics
import subprocess
from pathlib import Path

import compare
from servers import BUILT_SERVER, Cluster, scratch_directory

ROOT = Path(__file__).resolve().parents[2]
LOAD = ROOT / "tests/AkkaKv.Cluster.Tests/Redis/Scripts/jobs.js"


def rate(system: compare.System, jobs: int) -> float:
    lines = subprocess.check_output(["node", str(LOAD), str(jobs), *map(str, (3 * system.ports)[:3])], text=True, timeout=600)
    result = json.loads(lines.splitlines()[-1])
    if result["errors"] or result["failed"]:
        raise SystemExit(f"{system.endpoints[0]} has replied with errors: {result}")
    return float(result["perSecond"])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3, help="after one that warms up")
    parser.add_argument("--jobs", type=int, default=3000, help="in a round")
    options = parser.parse_args()
    with scratch_directory() as data:
        replicated = compare.start_redis(options, "redis-always", f"{data}/redis")[0]
        try:
            with Cluster(BUILT_SERVER, f"{data}/akkakv") as cluster:
                rates = [[rate(system, options.jobs) for system in (cluster.resp, replicated)] for _ in range(1 + options.rounds)]
        finally:
            replicated.stop()
    ours, redis = (statistics.median(each) for each in zip(*rates[1:], strict=True))
    print(f"| AkkaKv jobs/s | Redis jobs/s | AkkaKv ÷ Redis |\n|---:|---:|---:|\n| {ours:,.0f} | {redis:,.0f} | {ours / redis:.2f} |")


if __name__ == "__main__":
    main()
