#!/usr/bin/python3
"""Soaks five nodes with TLS, logins and heaps of 512 MiB under all kinds of load and faults, and checks every reply.

    sudo apt install nftables iproute2 python3-hiredis python3-psutil python3-matplotlib
    dotnet build AkkaKv.sln -c Release && .ci/compat api       # the second command builds the last release
    sudo bench/soak/whole_product.py DIR --previous artifacts/releases/COMMIT/server/AkkaKv.Server.dll --minutes 60

Each run is one part, and continues the soak in DIR, also after a kill of this script, but not after a power cut. The nodes begin with the
previous release, and are upgraded in the first minutes. Each hour has the same faults (product/faults.py). A part ends with an audit,
which reads all data back. DIR then has soak.png, the logs, and ledger.sqlite with the samples and each failed request.

Exit code 1: in any part so far, a reply was wrong, the audit or a trial restore missed a write, an id was repeated, a process crashed,
a request failed or took 10 s without a fault, or the cluster did not recover. Or, in a whole hour after the second, the median of a
node's memory, descriptors or files after a compaction differs from that of the second by more than a tenth. Or an hour after the first
reaped less than half of the dead keys, which hours under 1,200 s are too short for.
Further arguments, such as --Store:SegmentBytes=4194304, go to the nodes.
"""

import argparse
import fcntl
import pathlib
import resource
import signal
import sys
import unittest

from product import firewall, part, plants, plot, report
from product.cluster import FOUNDERS, Cluster, Programs
from product.ledger import Ledger
from product.recorder import Recorder

CHECKOUT = pathlib.Path(__file__).resolve().parents[2]


def existing(path: str) -> pathlib.Path:
    if not pathlib.Path(path).is_file():
        raise argparse.ArgumentTypeError(f"{path} does not exist; build it first")
    return pathlib.Path(path).resolve()


def parse() -> tuple[argparse.Namespace, list[str]]:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter, allow_abbrev=False)
    parser.add_argument("directory", metavar="DIR", type=pathlib.Path)
    parser.add_argument("--minutes", type=float, default=60, help="of this part, which finishes its last fault; 0 only reports")
    parser.add_argument("--hour-seconds", type=float, help="compresses the schedule of a new soak; faults still follow each other")
    parser.add_argument("--load", type=float, default=1, help="a factor for the rate, which is about 80 requests a second")
    parser.add_argument("--idle", type=int, default=100, help="connections that are silent for 30 s at a time")
    kinds = [*plants.UNDER_LOAD, *plants.AFTER_LOAD]
    parser.add_argument("--plant", nargs="+", choices=kinds, default=[], help="errors that must be found; they stay in DIR")
    parser.add_argument("--port", type=int, default=21000, help="the first of 400, in the soak's own network namespace")
    parser.add_argument("--previous", type=existing, help="the server of the previous release; needed until the upgrade is done")
    for name, project, assembly in [
        ("server", "src/AkkaKv.Server", "AkkaKv.Server"),
        ("cli", "src/AkkaKv.Cli", "akkakv"),
        ("actors", "bench/AkkaKv.Soak.Actors", "AkkaKv.Soak.Actors"),
    ]:
        parser.add_argument(f"--{name}", type=existing, default=f"{CHECKOUT}/{project}/bin/Release/net11.0/{assembly}.dll")
    options, settings = parser.parse_known_args()
    if unknown := [setting for setting in settings if ":" not in setting]:
        parser.error(f"{unknown[0]} is neither an option nor a setting of the nodes")
    if options.load <= 0 or options.idle < len(FOUNDERS):
        parser.error(f"--load must be above 0, and --idle at least {len(FOUNDERS)}")
    return options, settings


def run_part(directory: pathlib.Path, ledger: Ledger, options: argparse.Namespace, settings: list[str]) -> None:
    if not unittest.TextTestRunner(verbosity=0).run(unittest.defaultTestLoader.discover(f"{CHECKOUT}/bench/soak")).wasSuccessful():
        raise SystemExit("The checks of this program are wrong, so a run would show nothing.")
    with (directory / "lock").open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise SystemExit(f"Another soak runs in {directory}.") from None
        firewall.enter_own_network()
        _, descriptors_max = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors_max, descriptors_max))
        signal.signal(signal.SIGTERM, signal.default_int_handler)
        programs = Programs(options.server, options.previous, options.cli, options.actors)
        cluster = Cluster(directory, options.port, programs, settings, Recorder(ledger))
        if options.previous is None and not cluster.state.is_upgraded:
            raise SystemExit("The nodes are not upgraded yet. Name the server of the previous release with --previous.")
        part.run(cluster, options, ledger.load("hour seconds"))


def main() -> int:
    options, settings = parse()
    directory = options.directory.resolve()
    directory.mkdir(parents=True, exist_ok=True)
    ledger = Ledger(str(directory / "ledger.sqlite"))
    hour_seconds = ledger.load("hour seconds", options.hour_seconds or 3600)
    if options.hour_seconds not in (None, hour_seconds):
        raise SystemExit(f"The soak in {directory} has hours of {hour_seconds} s. Use another directory for other ones.")
    ledger.save("hour seconds", hour_seconds)
    if options.minutes > 0:
        run_part(directory, ledger, options, settings)
    report.print_figures(ledger, hour_seconds, directory)
    plot.draw(ledger, FOUNDERS, directory / "soak.png")
    return 0 if report.judge(ledger, hour_seconds, FOUNDERS) else 1


if __name__ == "__main__":
    sys.exit(main())
