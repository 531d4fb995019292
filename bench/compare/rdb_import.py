#!/usr/bin/env python3
"""Measures the import of an RDB file beside a restore of the same keys, each into three new nodes, and the import of a tenth of them.

    dotnet build AkkaKv.sln -c Release
    python3 bench/compare/rdb_import.py
"""

import argparse
import os
import subprocess
import time

import compare
import listings
import servers

# A fifth of the keys are hashes. One sorted set has a member for each of those.
FILL = """
for i = 1, tonumber(ARGV[1]) do
  local text = redis.sha1hex(i)
  if i % 5 > 0 then redis.call('set', 'key:' .. i, text)
  else redis.call('hset', 'key:' .. i, 'id', i, 'text', text) redis.call('zadd', 'ranks', i, text) end
end
return 1
"""


def snapshot(data: str, keys: int) -> str:
    port = compare.free_ports(1)
    command = ["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--save", "", "--dbfilename", f"{keys}.rdb"]
    with subprocess.Popen(command, cwd=data, stdout=subprocess.PIPE, text=True) as server:
        try:
            next(line for line in server.stdout or [] if "Ready to accept" in line)
            with servers.Redis(port) as redis:
                redis("EVAL", FILL, 0, keys)
                redis("SAVE")
        finally:
            server.kill()
    return f"{data}/{keys}.rdb"


def run_cli(cluster: servers.Cluster, *arguments: str) -> tuple[float, float]:
    """Its seconds, and its largest resident memory in MiB."""
    began, endpoints = time.perf_counter(), [f"--endpoint={url}" for url in cluster.http.endpoints]
    with subprocess.Popen(["dotnet", listings.BUILT_CLI, *arguments, *endpoints], stdout=subprocess.DEVNULL) as cli:
        _, status, usage = os.wait4(cli.pid, 0)
    if status != 0:
        raise SystemExit(f"The measurement is void: {arguments[0]} has failed.")
    return time.perf_counter() - began, usage.ru_maxrss / 1024


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--keys", type=int, default=300_000)
    keys = parser.parse_args().keys
    with servers.scratch_directory() as data:
        servers.print_head("Command", "keys", "s", "MiB")
        for verb, count in ("import", keys), ("restore", keys), ("import", keys // 10):
            path = snapshot(data, count) if verb == "import" else f"{data}/backup"
            with servers.Cluster(servers.BUILT_SERVER, f"{data}/{verb}-{count}") as cluster:
                servers.print_row(verb, count, *run_cli(cluster, verb, path))
                if listings.dbsize(cluster) <= count:
                    raise SystemExit("The measurement is void: keys are missing.")
                if (verb, count) == ("import", keys):
                    run_cli(cluster, "backup", "create", "--to", f"{data}/backup")


if __name__ == "__main__":
    main()
