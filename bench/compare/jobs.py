#!/usr/bin/env python3
"""Jobs a second of BullMQ on three nodes, beside a Redis with two replicas that syncs each write.

Both get three producers and three workers. BullMQ sends no WAIT, so Redis acknowledges a job before a replica has it.
Build the server first, and set NODE_PATH to a folder with bullmq and ioredis.
"""

import argparse
import json
import statistics
import subprocess
import time
from pathlib import Path

import compare
from servers import BUILT_SERVER, Cluster, print_head, print_row, scratch_directory

ROOT = Path(__file__).resolve().parents[2]
LOAD = ROOT / "tests/AkkaKv.Cluster.Tests/Redis/Scripts/jobs.js"


def rate(system: compare.System, jobs: int, concurrency: int) -> float:
    command = ["env", f"CONCURRENCY={concurrency}", "node", str(LOAD), str(jobs), *map(str, (3 * system.ports)[:3])]
    lines = subprocess.check_output(command, text=True, timeout=600)
    result = json.loads(lines.splitlines()[-1])
    if result["errors"]:
        raise SystemExit(f"{system.endpoints[0]} has replied with errors: {result}")
    return float(result["perSecond"])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3, help="after the warm-up")
    parser.add_argument("--warm-up", type=float, default=90, help="seconds of jobs before the first round, while the nodes compile")
    parser.add_argument("--jobs", type=int, default=3000, help="in a round")
    parser.add_argument("--concurrency", type=int, nargs="+", default=[16, 1], help="jobs in flight for each producer and worker")
    options = parser.parse_args()
    with scratch_directory() as data:
        replicated = compare.start_redis(options, "redis-always", f"{data}/redis")[0]
        try:
            with Cluster(BUILT_SERVER, f"{data}/akkakv") as cluster:
                systems, until = (cluster.resp, replicated), time.monotonic() + options.warm_up
                while time.monotonic() < until:
                    rate(cluster.resp, options.jobs, options.concurrency[0])
                print_head("Concurrency", "AkkaKv jobs/s", "Redis jobs/s", "AkkaKv ÷ Redis")
                for concurrency in options.concurrency:
                    rates = [[rate(one, options.jobs, concurrency) for one in systems] for _ in range(options.rounds)]
                    ours, redis = (statistics.median(each) for each in zip(*rates, strict=True))
                    print_row(str(concurrency), ours, redis, ours / redis)
        finally:
            replicated.stop()


if __name__ == "__main__":
    main()
