#!/usr/bin/env python3
"""Measures the cost of TLS with a token, and of encryption at rest. Three clusters of three nodes take turns. About ten minutes.

    dotnet build AkkaKv.sln -c Release && python3 bench/compare/security.py

A ratio is the median of the rounds' ratios to the plain cluster. The aim for TLS with a token is at least 0.75.
"""

import argparse
import collections
import itertools
import os
import pathlib
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time

import compare

VARIANTS = "plain", "TLS and token", "also encrypted at rest"
PROTOCOLS = "Redis", "HTTP"
READ_SHARES = {"get": 1, "half of each": 0.5, "put": 0}
REFERENCE = "redis-server"
REFERENCE_ROWS = [(REFERENCE, pipeline, "get") for pipeline in (1, 16)]
ROWS = [(protocol, pipeline, operation) for protocol, pipeline in (("Redis", 1), ("Redis", 16), ("HTTP", 1)) for operation in READ_SHARES]
CONNECTIONS, PATIENCE_SECONDS, UNAVAILABLE = 50, 90, 5


def akkakv(options, *arguments):
    """The output of a command, which is repeated while the cluster starts."""
    command = ["dotnet", f"{options.root}/src/AkkaKv.Cli/bin/Release/net11.0/akkakv.dll", *arguments]
    until = time.monotonic() + PATIENCE_SECONDS
    while (ended := subprocess.run(command, capture_output=True, text=True)).returncode == UNAVAILABLE and time.monotonic() < until:
        time.sleep(0.5)
    if ended.returncode != 0:
        raise SystemExit(ended.stderr)
    return ended.stdout


def log_in(options, systems, certs, token_file):
    """Makes the load generator use TLS, and the token of an ordinary user."""
    for system in systems:
        system.endpoints = [endpoint.replace("://", "s://") for endpoint in system.endpoints]
        system.flags = [*system.flags, "--ca", f"{certs}/ca.crt", "--token-file", token_file]
    admin = ["-e", systems[-1].endpoints[0], "--ca", f"{certs}/ca.crt", "--cert", f"{certs}/client.admin.pem"]
    akkakv(options, "user", "set", "bench", "--role", "readwrite", *admin)
    pathlib.Path(token_file).write_text(akkakv(options, "token", "create", "bench", *admin))


def start(options, data, systems):
    """Adds the systems by variant and protocol."""
    certs, key = f"{data}/certs", f"{data}/store.key"
    akkakv(options, "cert", "init", certs)
    akkakv(options, "store", "key", "create", key)
    settings = [f"--certs={certs}", f"--Store:EncryptionKeyFile={key}"]
    for number, variant in enumerate(options.variants):
        for protocol, system in zip(PROTOCOLS, compare.start_akkakv(options, "akkakv", f"{data}/{number}", settings[:number])):
            system.name = f"{protocol}, {variant}"
            systems[variant, protocol] = system
    for variant in options.variants[1:]:
        log_in(options, [systems[variant, protocol] for protocol in PROTOCOLS], certs, f"{data}/{variant}.token")
    if options.reference:
        start_reference(data, certs, systems)


def start_reference(data, certs, systems):
    """One Redis without persistence or a login, with a plain port and one for TLS."""
    port, pem = compare.free_ports(2), f"{certs}/node.node-1.pem"
    plain = compare.System("redis", [f"redis://127.0.0.1:{port}"], ["--w", "1"], f"{REFERENCE}, plain")
    secure = compare.System("redis", [f"rediss://127.0.0.1:{port + 1}"], ["--w", "1", "--ca", f"{certs}/ca.crt"], f"{REFERENCE}, TLS")
    systems |= {(VARIANTS[0], REFERENCE): plain, (VARIANTS[1], REFERENCE): secure}
    plain.start(
        [REFERENCE, "--bind", "127.0.0.1", "--port", str(port), "--dir", data, "--save", "", "--tls-port", str(port + 1),
         "--tls-cert-file", pem, "--tls-key-file", pem, "--tls-auth-clients", "no"],
        f"{data}/{REFERENCE}.log")


def start_apart(options, data, systems):
    """Keeps one core for the load generator, so that its own TLS takes no time from the nodes. A process inherits its parent's cores."""
    *others, own = sorted(os.sched_getaffinity(0))
    if not others:
        raise SystemExit("--own-core needs two cores")
    # On a single core, .NET would otherwise wait ten times as long before it optimizes code.
    os.environ["DOTNET_TC_DelaySingleProcMultiplier"] = "1"
    os.sched_setaffinity(0, others)
    start(options, data, systems)
    os.sched_setaffinity(0, {own})


def measure(options, systems):
    """The rates of the rounds, by protocol, pipeline, operation and variant."""
    data, rates = compare.SMALL._replace(keys=options.keys), collections.defaultdict(list)
    for system in systems.values():
        if compare.run_load(options, system, 0.5, CONNECTIONS, options.first_warmup, 0.1, True, data) is None:
            raise SystemExit(f"{system.name} does not serve")
    for number, (protocol, pipeline, operation) in itertools.product(range(options.rounds), options.rows):
        workload, first = compare.Workload(data, "uniform", READ_SHARES[operation], CONNECTIONS, pipeline), number % len(options.variants)
        for variant in options.variants[first:] + options.variants[:first]:
            row = compare.measure(options, systems[variant, protocol], workload)
            if row["void"]:
                raise SystemExit(f"The measurement is void: {row['void']}")
            rates[protocol, pipeline, operation, variant].append(row["rate"])
    return rates


def print_table(variants, rows, rates):
    print(f"| ops/s, {CONNECTIONS} connections | {variants[0]} |" + "".join(f" {variant} | ratio (range) |" for variant in variants[1:]))
    print("|---|---:|" + "---:|---:|" * len(variants[1:]))
    for protocol, pipeline, operation in rows:
        plain, *others = (rates[protocol, pipeline, operation, variant] for variant in variants)
        line = f"| {protocol} {operation}, pipeline {pipeline} | {statistics.median(plain):,.0f} |"
        for other in others:
            ratios = [rate / base for rate, base in zip(other, plain)]
            line += f" {statistics.median(other):,.0f} | {statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f}) |"
        print(line)


def read_options():
    parser = argparse.ArgumentParser(formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--root", default=str(pathlib.Path(__file__).resolve().parents[2]), help="the checkout")
    parser.add_argument("--rounds", type=int, default=3, help="each variant is first in one of three")
    parser.add_argument("--seconds", type=float, default=1.5, help="of each measurement")
    parser.add_argument("--warmup", type=float, default=1.5, help="seconds before each measurement")
    parser.add_argument("--first-warmup", type=float, default=20, help="seconds for each cluster and protocol")
    parser.add_argument("--keys", type=int, default=compare.SMALL.keys, help="with values of 100 bytes")
    parser.add_argument("--only-tls", dest="variants", action="store_const", const=VARIANTS[:2], default=VARIANTS, help="two clusters")
    parser.add_argument("--own-core", action="store_true", help="the load generator has one core, and the nodes have the others")
    parser.add_argument("--reference", action="store_true", help="also measures the cost of TLS in a single redis-server")
    # No measurement is repeated, which bounds the time of the run.
    parser.set_defaults(deadline=0)
    options = parser.parse_args()
    if options.reference and (options.variants == VARIANTS or not shutil.which(REFERENCE)):
        parser.error("--reference needs --only-tls, and Redis (apt-get install redis-server)")
    options.rows = ROWS + REFERENCE_ROWS if options.reference else ROWS
    return options


def main():
    options, systems = read_options(), {}
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with tempfile.TemporaryDirectory(prefix="akkakv-security-") as data:
        os.environ["AKKAKV_CONFIG_DIR"] = data
        try:
            (start_apart if options.own_core else start)(options, data, systems)
            print_table(options.variants, options.rows, measure(options, systems))
        finally:
            for system in systems.values():
                system.stop()


if __name__ == "__main__":
    main()
