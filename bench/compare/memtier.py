"""The same workloads from memtier_benchmark, as a check of our own load generator. It uses one node, and sends no WAIT."""

import json
import subprocess
import tempfile

KEY_DIGITS = 10


def measure(port, workload, seconds):
    """Returns the operations a second. An error reply or a read that finds nothing ends this program."""
    # It cannot pad numbers, so it uses those of our generator's keys that have the most digits.
    last = workload.data.keys - 1
    digits = len(str(last))
    reads, pattern = round(100 * workload.reads), "Z:Z" if workload.distribution == "zipf" else "R:R"
    with tempfile.NamedTemporaryFile("r") as report:
        ended = subprocess.run(
            ["memtier_benchmark", "--server=127.0.0.1", f"--port={port}", "--threads=1", f"--clients={workload.connections}",
             f"--pipeline={workload.pipeline}", f"--data-size={workload.data.value_bytes}", f"--ratio={100 - reads}:{reads}",
             f"--key-prefix=key-{'0' * (KEY_DIGITS - digits)}", f"--key-minimum={10 ** (digits - 1)}", f"--key-maximum={last}",
             f"--key-pattern={pattern}", "--distinct-client-seed", f"--test-time={max(1, round(seconds))}", f"--json-out-file={report.name}"],
            capture_output=True, text=True)
        if ended.returncode != 0 or "error" in ended.stderr:
            raise SystemExit(f"memtier_benchmark failed: {ended.stderr[-500:]}")
        totals = json.load(report)["ALL STATS"]["Totals"]
    if totals["Misses/sec"] > 0:
        raise SystemExit("some reads of memtier_benchmark found nothing")
    return totals["Ops/sec"]
