"""Three node processes, and the faults that end or pause them."""

import asyncio
import contextlib
import json
import os
import random
import shutil
import signal
import subprocess
import tempfile
import time
import urllib.error
import urllib.request

CHECKOUT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
READY_SECONDS = 120
STOP_SECONDS = 60


class Node:
    def __init__(self, number, program, data, port, hosts=("127.0.0.1",) * 3):
        self.name = f"node-{number + 1}"
        self.host, self.port = hosts[number], port + number
        self.directory = f"{data}/{self.name}"
        self.log = f"{data}/{self.name}.log"
        members = [f"--member=name=node-{at + 1},endpoint={host}:{port + 100 + at},http=http://{host}:{port + at}" for at, host in enumerate(hosts)]
        self.command = ["dotnet", program, "--node", self.name, "--data", self.directory, "--exit-with-parent", *members]
        if self.host != "127.0.0.1":
            self.command.append("--insecure")
        self.process = None
        self.is_expected_to_run = False

    def start(self):
        if self.process is not None:
            self.process.stdin.close()
        with open(self.log, "ab") as log:
            # The pipe closes when this program ends, and the node stops.
            self.process = subprocess.Popen(self.command, stdin=subprocess.PIPE, stdout=log, stderr=subprocess.STDOUT, process_group=0)
        self.is_expected_to_run = True

    async def end(self, number):
        """Sends a signal that ends the process, and waits for its end."""
        self.is_expected_to_run = False
        self.process.send_signal(number)
        return await asyncio.to_thread(self.process.wait, STOP_SECONDS)

    def store_facts(self):
        """Raises an error unless the node is ready."""
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{self.host}:{self.port}/ready", timeout=5) as answer:
            return json.load(answer)["store"]

    def is_ready(self):
        try:
            return bool(self.store_facts())
        except (OSError, urllib.error.URLError):
            return False

    async def wait_ready(self):
        until = time.monotonic() + READY_SECONDS
        while not await asyncio.to_thread(self.is_ready):
            if time.monotonic() > until or self.process.poll() is not None:
                raise SystemExit(f"{self.name} is not ready after {READY_SECONDS} s, or ended; see {self.log}")
            await asyncio.sleep(0.2)

    def resident_kilobytes(self):
        try:
            with open(f"/proc/{self.process.pid}/status") as status:
                return next((int(line.split()[1]) for line in status if line.startswith("VmRSS")), None)
        except OSError:
            return None

    def lines(self):
        with open(self.log, encoding="utf-8") as log:
            return log.read().splitlines()


async def kill(node):
    await node.end(signal.SIGKILL)
    await asyncio.sleep(random.uniform(0, 5))
    node.start()


async def pause(node):
    node.process.send_signal(signal.SIGSTOP)
    try:
        await asyncio.sleep(random.uniform(3, 12))
    finally:
        node.process.send_signal(signal.SIGCONT)


async def terminate(node):
    code = await node.end(signal.SIGTERM)
    if code != 0:
        raise SystemExit(f"{node.name} ended with exit code {code} after SIGTERM; see {node.log}")
    node.start()


def stop_all(nodes):
    for node in nodes:
        if node.process is not None and node.process.poll() is None:
            os.killpg(node.process.pid, signal.SIGCONT)
            node.process.terminate()
    for node in nodes:
        if node.process is not None:
            try:
                node.process.wait(STOP_SECONDS)
            except subprocess.TimeoutExpired:
                os.killpg(node.process.pid, signal.SIGKILL)


@contextlib.asynccontextmanager
async def three_nodes(root, port):
    """Keeps the data and the logs after a failure."""
    data = tempfile.mkdtemp(prefix="akkakv-client-")
    print(f"The nodes' logs are in {data}.", flush=True)
    cluster = [Node(number, f"{root}/src/AkkaKv.Server/bin/Release/net11.0/AkkaKv.Server.dll", data, port) for number in range(3)]
    try:
        for node in cluster:
            node.start()
        for node in cluster:
            await node.wait_ready()
        yield cluster
    finally:
        stop_all(cluster)
    shutil.rmtree(data)
