#!/usr/bin/env python3
"""Measures each operation of IAkkaKvClient through each interface, in turns. Build the solution first.

HTTP, gRPC and the cluster client use three servers. The messages of actors and the embedded client use three nodes in their own process.
The seed draws the names, the values and the order of the keys. The worst ratio comes first; each is the median of the rounds' ratios.
A generated gRPC client sends one request for each call, so its counterpart is the HTTP client with CombineCalls = false.
The exit code is 1 if an interface has less than half the rate of its counterpart.
"""

import argparse
import asyncio
import itertools
import random
import statistics
import sys

from servers import BUILT_SERVER, ROOT, Cluster, print_head, print_row, scratch_directory

sys.path.append(f"{ROOT}/bench/soak")
from client_process import ClientProcess

RATIO_MIN = 0.5
# Of puts and gets, while the runtime compiles the code that all operations share.
FIRST_WARM_UPS = 7
# Beyond the first node's port for HTTP.
AKKA_PORT_OFFSET = 110
TITLES = {"http": "HTTP", "uncombined": "HTTP, not combined", "grpc": "gRPC", "cluster": "cluster client", "messages": "messages",
          "embedded": "embedded"}
COUNTERPARTS = {"grpc": "uncombined", "cluster": "http", "messages": "http", "embedded": "http"}

# A watch comes last, because the nodes then log each write for minutes.
OPERATIONS = ["put", "get", "head", "replace", "put-delete", "put-100-keys", "get-100-keys", "put-delete-100-keys",
              "put-1-MB", "get-1-MB", "head-1-MB", "update-100-fields", "increment", "strong-put", "strong-get", "execute-2-steps",
              "execute-100-steps", "list-10-keys", "list-1000-keys", "count", "id", "1000-ids", "decode-id", "list-buckets", "get-bucket",
              "configure-bucket", "put-empty-bucket", "watch-put"]

Rounds = dict[str, list[float]]


def ratio_of(rates: list[float], others: list[float]) -> float:
    return statistics.median(rate / other for rate, other in zip(rates, others, strict=True))


def worst_of(rounds: Rounds) -> float:
    return min((ratio_of(rounds[name], rounds[other]) for name, other in COUNTERPARTS.items() if {name, other} <= rounds.keys()), default=1)


async def measure(options: argparse.Namespace, loads: dict[str, tuple[ClientProcess, str]]) -> Rounds:
    """Each load is a client and its command. An operation that its interface lacks is left out."""
    rounds: Rounds = {name: [] for name, (client, command) in loads.items() if (await client.run(command, options.warm_up_millis))["rate"]}
    for _ in range(options.rounds):
        for name, rates in rounds.items():
            client, command = loads[name]
            rates.append((await client.run(command, options.millis))["rate"])
    return rounds


async def compare(options: argparse.Namespace, cluster: Cluster) -> dict[str, Rounds]:
    contact = f"akka.tcp://akkakv@127.0.0.1:{cluster.http.ports[0] + AKKA_PORT_OFFSET}"
    arguments, results = ["operations", str(options.seed), ",".join(cluster.http.endpoints), contact], {}
    with ClientProcess(ROOT, arguments) as outside, ClientProcess(ROOT, arguments) as inside:
        clients = {name: inside if name in ("messages", "embedded") else outside for name in ["http", *options.beside]}
        for _, operation, (name, client) in itertools.product(range(FIRST_WARM_UPS), ("put", "get"), clients.items()):
            await client.run(f"{name}:{operation}", options.warm_up_millis)
        for operation in options.only:
            results[operation] = await measure(options, {name: (client, f"{name}:{operation}") for name, client in clients.items()})
            if operation == "increment":
                both = await measure(options, {name: (outside, f"http:{name}") for name in ("put", "increment")})
                print(f"An increment ÷ a put, over HTTP: {ratio_of(both['increment'], both['put']):.2f}", flush=True)
    return results


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("only", nargs="*", default=OPERATIONS, help=f"some of {', '.join(OPERATIONS)}; default: all")
    parser.add_argument("--beside", nargs="*", choices=list(TITLES)[1:], default=list(TITLES)[1:], help="the interfaces beside HTTP")
    parser.add_argument("--server", default=BUILT_SERVER)
    parser.add_argument("--seed", type=int, default=random.randrange(10**6))
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--millis", type=int, default=400, help="of a round")
    parser.add_argument("--warm-up-millis", type=int, default=1200, help="for each interface and operation")
    options = parser.parse_args()
    print(f"Seed: {options.seed}", flush=True)
    with scratch_directory() as data, Cluster(options.server, f"{data}/akkakv") as cluster:
        results = asyncio.run(compare(options, cluster))
    print_head("Operation", "HTTP, calls/s", *(f"{TITLES[name]} ÷ HTTP" for name in options.beside))
    for operation, rounds in sorted(results.items(), key=lambda row: worst_of(row[1])):
        ratios: list[float | str] = [ratio_of(rounds[name], rounds["http"]) if name in rounds else "absent" for name in options.beside]
        print_row(operation, statistics.median(rounds["http"]), *ratios)
    return int(min(map(worst_of, results.values())) < RATIO_MIN)


if __name__ == "__main__":
    sys.exit(main())
