"""Starts AkkaKv and other systems, measures them in turns with one load generator, and writes a page. See run.sh."""

import argparse
import collections
import getpass
import itertools
import json
import os
import re
import shutil
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import time

import compare_page
import memtier
import redis_benchmark

# Exit code of a measurement with failed operations or with reads that found nothing: its figures are of another workload.
VOID = 9
REPEATS_MAX = 2
# No round is repeated after so many seconds with one set of data.
REPEAT_SECONDS = 300

# The load generators of others, and how to get each.
GENERATORS = {"redis-benchmark": "apt-get install redis-tools", "memtier_benchmark": "https://github.com/RedisLabs/memtier_benchmark"}

REDIS_SOURCE = "micromamba create -p DIR -c conda-forge redis-server=8, and put DIR/bin first in PATH"
# As in the generator's client of gRPC.
ETCD_VALUE_BYTES_MAX = 32 << 10

Data = collections.namedtuple("Data", "keys value_bytes")
Workload = collections.namedtuple("Workload", "data distribution reads connections pipeline")
SMALL = Data(keys=10_000, value_bytes=100)

PORT_STEP = 20
candidates = iter(range(24000, 32000, PORT_STEP))


def free_ports(count):
    """The first of so many consecutive ports that nobody has; none is given twice, for a program takes its ports a little later."""
    for first in candidates:
        probes = []
        try:
            for port in range(first, first + count):
                probe = socket.socket()
                probes.append(probe)
                probe.bind(("127.0.0.1", port))
            for _ in range((count - 1) // PORT_STEP):
                next(candidates, None)
            return first
        except OSError:
            continue
        finally:
            for probe in probes:
                probe.close()
    raise SystemExit("no free ports between 24000 and 32000 on 127.0.0.1")


def cpu_times():
    with open("/proc/stat") as stat:
        values = [int(value) for value in stat.readline().split()[1:9]]
    return sum(values), values[7]


class System:
    def __init__(self, target, endpoints, flags=(), name=None):
        self.target, self.endpoints, self.flags, self.name = target, endpoints, flags, name or target
        self.ports = [int(endpoint.rpartition(":")[2]) for endpoint in endpoints]
        self.takes_pipelines = target in ("redis", "memcached")
        # The runtime of .NET compiles the path of a request while it is in use.
        self.warmup_seconds = 15 if self.name.startswith(("akkakv", "garnet")) else 1
        self.processes = []

    def start(self, arguments, log):
        with open(log, "w") as output:
            # The server also stops if this program is killed.
            process = subprocess.Popen(["setpriv", "--pdeathsig=TERM", *arguments], stdin=subprocess.DEVNULL, stdout=output,
                                       stderr=subprocess.STDOUT, start_new_session=True)
        self.processes.append(process)

    def stop(self):
        for process in self.processes:
            process.terminate()
        for process in self.processes:
            try:
                process.wait(10)
            except subprocess.TimeoutExpired:
                os.killpg(process.pid, signal.SIGKILL)


def start_akkakv(options, name, directory, settings=()):
    # Akka.Remote listens 100 past the peer ports.
    port = free_ports(120)
    system = System("redis", [f"redis://127.0.0.1:{port + 5 + node}" for node in range(3)], ["--w", "1"], name)
    system.start(
        ["dotnet", f"{options.root}/src/AkkaKv.Server/bin/Release/net11.0/AkkaKv.Server.dll", "--http-port", str(port),
         "--redis-port", str(port + 5), "--peer-port", str(port + 10), "--data", directory,
         f"--Store:Durability={'always' if name == 'akkakv' else 'interval'}", *settings],
        f"{directory}.log")
    http = System("akkakv", [f"http://127.0.0.1:{port + node}" for node in range(3)], name="akkakv-http")
    return [system, http] if name == "akkakv" else [system]


def start_redis(options, name, directory):
    port, mode = free_ports(3), name.removeprefix("redis-")
    sync = "everysec" if mode == "everysec" else "always"
    nodes, log = (1, []) if mode == "single" else (3, ["--appendonly", "yes", "--appendfsync", sync])
    system = System("redis", [f"redis://127.0.0.1:{port}"], ["--w", "2", "--wait-aof"] if mode == "waitaof" else ["--w", "1"], name)
    for node in range(nodes):
        os.makedirs(f"{directory}-{node}")
        replica = [] if node == 0 else ["--replicaof", "127.0.0.1", str(port)]
        system.start(
            ["redis-server", "--bind", "127.0.0.1", "--port", str(port + node), "--dir", f"{directory}-{node}", "--save", "",
             "--repl-diskless-sync-delay", "0", *log, *replica],
            f"{directory}-{node}.log")
    return [system]


def start_garnet(options, name, directory):
    port = free_ports(1)
    system = System("redis", [f"redis://127.0.0.1:{port}"], ["--w", "1"], name)
    system.start(["garnet-server", "--bind", "127.0.0.1", "--port", str(port), "--memory", "4g"], f"{directory}.log")
    return [system]


def start_memcached(options, name, directory):
    port = free_ports(1)
    system = System(name, [f"127.0.0.1:{port}"])
    system.start(["memcached", "-u", getpass.getuser(), "-l", "127.0.0.1", "-p", str(port), "-m", "4096"], f"{directory}.log")
    return [system]


def start_etcd(options, name, directory):
    port = free_ports(6)
    system = System(name, [f"http://127.0.0.1:{port + node}" for node in range(3)], ["--grpc"])
    cluster = ",".join(f"n{node}=http://127.0.0.1:{port + 3 + node}" for node in range(3))
    for node in range(3):
        client, peer = f"http://127.0.0.1:{port + node}", f"http://127.0.0.1:{port + 3 + node}"
        system.start(
            ["etcd", "--name", f"n{node}", "--data-dir", f"{directory}-{node}", "--listen-client-urls", client, "--advertise-client-urls", client,
             "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", cluster, "--initial-cluster-state", "new"],
            f"{directory}-{node}.log")
    return [system]


# By name: the function that starts a system, its program, and how to get that.
SYSTEMS = {
    **{name: (start_akkakv, "dotnet", "see README.md") for name in ("akkakv", "akkakv-interval")},
    "akkakv-http": (lambda *_: [], "dotnet", "the nodes of akkakv serve it"),
    **{f"redis-{mode}": (start_redis, "redis-server", REDIS_SOURCE) for mode in ("waitaof", "always", "everysec", "single")},
    "garnet": (start_garnet, "garnet-server", "dotnet tool install --global garnet-server"),
    "memcached": (start_memcached, "memcached", "apt-get install memcached"),
    "etcd": (start_etcd, "etcd", "apt-get install etcd-server"),
}


def version_of(program):
    printed = subprocess.check_output([program, "--version"], text=True)
    return tuple(int(part) for part in re.search(r"(\d+)\.(\d+)\.(\d+)", printed).groups())


def lack_of(name):
    """Why a system cannot start; None when it can."""
    _, program, source = SYSTEMS[name]
    if not shutil.which(program):
        return f"{program} is not installed ({source})"
    if name == "redis-waitaof" and version_of(program) < (7, 2):
        return f"{program} is older than 7.2, so it has no WAITAOF ({source})"
    return None


def versions_of(names):
    """A sentence for a page of results."""
    programs = sorted({SYSTEMS[name][1] for name in names} & {"redis-server", "etcd"})
    return " ".join(f"{program} has version {'.'.join(map(str, version_of(program)))}." for program in programs)


def run_load(options, system, reads, connections, seconds, warmup, preload, data=SMALL, flags=()):
    """One run of the generator; its report, with the steal of its whole time. None when it measured nothing."""
    arguments = ["dotnet", f"{options.root}/src/AkkaKv.Cli/bin/Release/net11.0/akkakv.dll", "bench", "--target", system.target, *system.flags]
    for endpoint in system.endpoints:
        arguments += ["-e", endpoint]
    arguments += ["--value-size", str(data.value_bytes), "--keys", str(data.keys), "--connections", str(connections), "--read-share", str(reads),
                  "--duration", f"{seconds}s", "--warmup", f"{warmup}s", "-o", "json", *flags]
    total, steal = cpu_times()
    ended = subprocess.run(arguments + ([] if preload else ["--no-preload"]), capture_output=True, text=True, timeout=None if preload else 120 + seconds)
    total_after, steal_after = cpu_times()
    if ended.returncode not in (0, VOID):
        print(ended.stderr.strip(), file=sys.stderr)
        return None
    report = json.loads(ended.stdout)
    report["steal"] = (steal_after - steal) / max(1, total_after - total)
    return report


def make_ready(options, system, data=SMALL):
    """Waits until it serves, writes every key, and lets it warm up."""
    print(f"{system.name}: writing {data.keys:,} keys of {data.value_bytes} bytes", file=sys.stderr)
    until = time.monotonic() + 60
    while (report := run_load(options, system, 0.5, 16, 0.1, 0.1, True, Data(keys=100, value_bytes=100))) is None or report["isVoid"]:
        if time.monotonic() > until:
            raise SystemExit(f"{system.name} does not serve; its log is in the data directory (--data keeps it)")
        time.sleep(0.5)
    flags = ["--pipeline=8"] if system.takes_pipelines and data.value_bytes <= 1024 else []
    if run_load(options, system, 0.5, 64, 0.1, 0.1, True, data, flags) is None:
        raise SystemExit(f"some keys of {system.name} were not written")
    run_load(options, system, 0.5, 128, system.warmup_seconds, 0.1, False, data)
    system.warmup_seconds = 1


def measure(options, system, workload, rate=None):
    flags = [f"--distribution={workload.distribution}", f"--pipeline={workload.pipeline}", *([f"--rate={rate}"] if rate else [])]
    for _ in range(1 + REPEATS_MAX):
        report = run_load(options, system, workload.reads, workload.connections, options.seconds, options.warmup, False, workload.data, flags)
        if report is None:
            raise SystemExit(f"{system.name} stopped serving")
        if (report["steal"] <= compare_page.STEAL_MAX and not report["isVoid"]) or time.monotonic() > options.deadline:
            break
    latency = report["reads"] if workload.reads > 0 else report["writes"]
    row = {"rate": report["operationsPerSecond"], "steal": report["steal"], "void": "; ".join(report["voidBecause"]),
           **{name: latency[name] / 1000 for name in ("p50", "p99", "p999")}}
    print(f"{compare_page.title(workload)}: {system.name} {row['rate']:,.0f}/s {row['void']}", file=sys.stderr)
    return row


def workloads_of(options):
    """Every combination of the lists, or only those that differ from their first values in one of four."""
    axes = [options.keys, options.value_bytes, options.distributions, options.connections]
    for point in itertools.product(*axes):
        if not options.one_at_a_time or sum(value != axis[0] for value, axis in zip(point, axes)) <= 1:
            keys, value_bytes, distribution, connections = point
            for reads, pipeline in itertools.product(options.reads, options.pipelines):
                yield Workload(Data(keys, value_bytes), distribution, reads, connections, pipeline)


def measure_data(options, systems, data, workloads):
    """Returns the rounds by workload and system."""
    results = collections.defaultdict(lambda: collections.defaultdict(list))
    systems = [system for system in systems if system.name != "etcd" or data.value_bytes <= ETCD_VALUE_BYTES_MAX]
    for system in systems:
        make_ready(options, system, data)
        if system.name in redis_benchmark.SYSTEMS and "redis-benchmark" in options.generators:
            redis_benchmark.preload(system.ports[0], data)
    options.deadline = time.monotonic() + REPEAT_SECONDS
    for workload, system in itertools.product(workloads * options.rounds, systems):
        # Durability does not change reads.
        is_repetition = workload.reads == 1 and system.name in ("akkakv-interval", "redis-waitaof", "redis-always", "redis-everysec")
        if is_repetition or (workload.pipeline > 1 and not system.takes_pipelines):
            continue
        results[workload][system.name].append(row := measure(options, system, workload))
        generators = options.generators if system.name in redis_benchmark.SYSTEMS and not row["void"] else []
        if "redis-benchmark" in generators:
            row["redis-benchmark"] = redis_benchmark.measure(system.ports[0], workload, requests=round(row["rate"]))
        if "memtier_benchmark" in generators:
            row["memtier_benchmark"] = memtier.measure(system.ports[0], workload, options.seconds)
        if system.name == "akkakv" and workload.pipeline == 1 and compare_page.is_paced(workload):
            results[workload][compare_page.PACED].append(measure(options, system, workload, round(0.7 * row["rate"])))
    return results


def fdatasync_micros(data):
    """What one synced 4 KiB write costs here: the floor below every durable put."""
    block, times = b"x" * 4096, []
    handle = os.open(f"{data}/sync", os.O_CREAT | os.O_WRONLY)
    os.pwrite(handle, bytes(4096 * 200), 0)
    os.fdatasync(handle)
    for number in range(200):
        began = time.perf_counter()
        os.pwrite(handle, block, 4096 * number)
        os.fdatasync(handle)
        times.append((time.perf_counter() - began) * 1e6)
    os.close(handle)
    return statistics.median(times)


def read_options():
    parser = argparse.ArgumentParser(formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--root", required=True)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=2)
    parser.add_argument("--warmup", type=float, default=0.5)
    for name, kind, default in [("connections", int, "50"), ("pipelines", int, "1,16"), ("reads", float, "0,1"), ("keys", int, "100000"),
                                ("value-bytes", int, "100"), ("distributions", str, "uniform"), ("systems", str, ",".join(SYSTEMS)),
                                ("generators", str, "redis-benchmark")]:
        parser.add_argument(f"--{name}", type=lambda text, kind=kind: [kind(part) for part in text.split(",")], default=default, help="a list")
    parser.add_argument("--one-at-a-time", action="store_true", help="varies keys, values, distributions and connections separately")
    parser.add_argument("--page", default="artifacts/comparison.md", help="the page to write; its plot gets the same name with .svg")
    parser.add_argument("--data", help="keeps data and logs here instead of a temporary directory")
    options = parser.parse_args()
    for name in options.systems:
        if name not in SYSTEMS:
            parser.error(f"{name} is none of {', '.join(SYSTEMS)}")
        if lack := lack_of(name):
            parser.error(f"{lack}. Or leave {name} out with --systems")
    for name in options.generators:
        source = GENERATORS.get(name) or parser.error(f"{name} is none of {', '.join(GENERATORS)}")
        if not shutil.which(name):
            parser.error(f"{name} is not installed ({source}). Or leave it out with --generators")
    return options


def main():
    options = read_options()
    data = options.data or tempfile.mkdtemp(prefix="akkakv-compare-")
    os.makedirs(data, exist_ok=True)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    systems = []
    try:
        sync_micros = fdatasync_micros(data)
        for name in options.systems:
            systems += SYSTEMS[name][0](options, name, f"{data}/{name}")
        results, measured = {}, [system for system in systems if system.name in options.systems]
        for values, workloads in itertools.groupby(workloads_of(options), lambda workload: workload.data):
            results |= measure_data(options, measured, values, list(workloads))
            page = compare_page.write(options, results, sync_micros, versions_of(options.systems))
        print(page)
        if any(row["void"] for rounds in results.values() for rows in rounds.values() for row in rows):
            raise SystemExit("some measurements were void")
    finally:
        for system in systems:
            system.stop()
        if not options.data:
            shutil.rmtree(data, ignore_errors=True)


if __name__ == "__main__":
    main()
