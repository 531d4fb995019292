"""The same workloads from redis-benchmark, as a check of our own load generator. It uses one node, and sends no WAIT."""

import csv
import subprocess

SYSTEMS = ("akkakv", "redis-single", "garnet")


def preload(port, data):
    """redis-benchmark does not notice reads that find nothing."""
    value = b"x" * data.value_bytes
    with subprocess.Popen(["redis-cli", "-p", str(port), "--pipe"], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as process:
        for number in range(data.keys):
            process.stdin.write(b"*3\r\n$3\r\nSET\r\n$16\r\nkey:%012d\r\n$%d\r\n%s\r\n" % (number, len(value), value))
    if process.returncode != 0:
        raise SystemExit("some keys for redis-benchmark were not written")


def measure(port, workload, requests):
    """Returns the operations a second; None for a workload that it cannot make. An error reply ends it, and this program."""
    if workload.distribution != "uniform" or workload.reads not in (0, 1):
        return None
    arguments = ["-p", port, "-t", "get" if workload.reads else "set", "-n", requests, "-c", workload.connections, "-P", workload.pipeline,
                 "-r", workload.data.keys, "-d", workload.data.value_bytes]
    lines = subprocess.check_output(["redis-benchmark", "--csv", *map(str, arguments)], text=True).splitlines()
    return float(next(csv.DictReader(lines))["rps"])
