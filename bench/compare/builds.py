"""Measures two builds of AkkaKv in turns, three processes each, and prints a Markdown table of the ratios.

    git worktree add ../base bbe0c5a && dotnet build ../base/src/AkkaKv.Server -c Release
    dotnet build src/AkkaKv.Server -c Release && dotnet build src/AkkaKv.Cli -c Release
    python3 bench/compare/builds.py --base ../base --rounds 3 --seconds 4

The load generator is this checkout's. Throughput is the median over the rounds. CPU is the user and system time of the three nodes
for each operation, the least of the rounds, because other programs on the machine only add to it.
"""

import argparse
import os
import signal
import statistics
import subprocess
import tempfile
import time

import compare

TICKS = os.sysconf("SC_CLK_TCK")


def pids_of(system):
    """The node processes: the children of the launcher."""
    launcher = system.processes[0].pid
    with open(f"/proc/{launcher}/task/{launcher}/children") as children:
        return [int(pid) for pid in children.read().split()]


def cpu_seconds(pids):
    total = 0
    for pid in pids:
        with open(f"/proc/{pid}/stat") as stat:
            fields = stat.read().rsplit(")", 1)[1].split()
        total += int(fields[11]) + int(fields[12])
    return total / TICKS


def resident_megabytes(pids):
    sizes = []
    for pid in pids:
        with open(f"/proc/{pid}/status") as status:
            sizes += [int(line.split()[1]) // 1024 for line in status if line.startswith("VmRSS")]
    return sizes


def start(root, name, data, speaks_redis):
    port = compare.free_ports(320)
    if speaks_redis:
        system = compare.System("redis", [f"redis://127.0.0.1:{port + 5 + node}" for node in range(3)], ["--w", "1"], "akkakv")
    else:
        system = compare.System("akkakv", [f"http://127.0.0.1:{port + node}" for node in range(3)], ["--r", "2", "--w", "2"])
    system.build = name
    system.start(
        ["dotnet", f"{root}/src/AkkaKv.Server/bin/Release/net11.0/AkkaKv.Server.dll", "--http-port", str(port), "--peer-port", str(port + 100),
         "--data", f"{data}/{name}", "--Store:Durability=always", *(["--redis-port", str(port + 5)] if speaks_redis else [])],
        f"{data}/{name}.log")
    return system


def run_round(options, system, reads, connections, pipeline):
    pids = pids_of(system)
    before = cpu_seconds(pids)
    report = compare.run_load(options, system, reads, connections, options.seconds, options.warmup, False, options.values, [f"--pipeline={pipeline}"])
    if report is None:
        raise SystemExit(f"the build '{system.build}' stopped serving; its log is in the data directory (--data keeps it)")
    if report["isVoid"]:
        raise SystemExit(f"a measurement of the build '{system.build}' is void: {'; '.join(report['voidBecause'])}")
    spent = cpu_seconds(pids) - before
    operations = report["operationsPerSecond"]
    return operations, spent / (operations * (options.seconds + options.warmup)) * 1e6, report["steal"], sum(report["errors"].values()) + report["misses"]


def idle(system, seconds):
    """CPU of each node in percent of a core while nobody calls, and its resident megabytes."""
    pids = pids_of(system)
    before = [cpu_seconds([pid]) for pid in pids]
    time.sleep(seconds)
    return [100 * (cpu_seconds([pid]) - was) / seconds for pid, was in zip(pids, before)], resident_megabytes(pids)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--base", required=True, help="root of the checkout to compare with, its server built")
    parser.add_argument("--redis", action="store_true", help="the Redis protocol, with pipelines of 1 and 16, instead of HTTP")
    parser.add_argument("--value-bytes", type=int, default=compare.SMALL.value_bytes)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=4)
    parser.add_argument("--warmup", type=float, default=1)
    parser.add_argument("--idle", type=float, default=20, help="seconds of idling to measure; 0 for none")
    parser.add_argument("--settle", type=float, default=120, help="seconds between load and idling; the runtime compiles for two minutes")
    parser.add_argument("--data", help="keep the data and logs here")
    options = parser.parse_args()
    options.root = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
    options.values = compare.SMALL._replace(value_bytes=options.value_bytes)
    options.deadline = time.monotonic() + 3600
    data = options.data or tempfile.mkdtemp(prefix="akkakv-builds-")
    systems = [start(options.base, "base", data, options.redis), start(options.root, "this", data, options.redis)]
    try:
        for system in systems:
            compare.make_ready(options, system, options.values)
        print("| workload | connections × pipeline | base ops/s | this ops/s | this ÷ base | base CPU µs/op | this CPU µs/op | this ÷ base | steal max | errors |")
        print("|---|---:|---:|---:|---:|---:|---:|---:|---:|---:|")
        for name, reads in (("put", 0.0), ("get", 1.0)):
            for connections, pipeline in [(50, 1), (50, 16)] if options.redis else [(16, 1), (64, 1)]:
                rounds = [[run_round(options, system, reads, connections, pipeline) for system in systems] for _ in range(options.rounds)]
                rates = [statistics.median(each[index][0] for each in rounds) for index in (0, 1)]
                costs = [min(each[index][1] for each in rounds) for index in (0, 1)]
                steal = max(figure[2] for each in rounds for figure in each)
                errors = sum(figure[3] for each in rounds for figure in each)
                print(f"| {name} | {connections} × {pipeline} | {rates[0]:,.0f} | {rates[1]:,.0f} | {rates[1] / rates[0]:.2f} "
                      f"| {costs[0]:.1f} | {costs[1]:.1f} | {costs[1] / costs[0]:.2f} | {steal:.1%} | {errors} |", flush=True)
        if options.idle > 0:
            time.sleep(options.settle)
            for system in systems:
                shares, megabytes = idle(system, options.idle)
                print(f"Idle, {system.build}: {', '.join(f'{share:.1f} %' for share in shares)} of a core; {', '.join(map(str, megabytes))} MB.")
        with open("/proc/loadavg") as load:
            print(f"Load average at the end {load.read().split()[0]}; {os.cpu_count()} cores.")
    finally:
        for system in systems:
            for process in system.processes:
                process.send_signal(signal.SIGTERM)
            system.stop()


if __name__ == "__main__":
    main()
