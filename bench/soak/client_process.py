"""Three nodes, and bench/AkkaKv.Client.Benchmarks as a process that takes commands."""

import asyncio
import contextlib
import json
import shutil
import subprocess
import tempfile

import nodes

HANG_SECONDS = 300
VERSIONS = "1.1", "2"


def add_arguments(parser, port):
    parser.add_argument("--root", default=nodes.CHECKOUT, help="a checkout with a Release build")
    parser.add_argument("--port", type=int, default=port, help="the first node's HTTP port")


def url_of(node):
    return f"http://{node.host}:{node.port}"


@contextlib.asynccontextmanager
async def three_nodes(options, prefix=()):
    """Keeps the data and the logs after a failure."""
    data = tempfile.mkdtemp(prefix="akkakv-client-")
    print(f"The nodes' logs are in {data}.", flush=True)
    program = f"{options.root}/src/AkkaKv.Server/bin/Release/net10.0/AkkaKv.Server.dll"
    cluster = [nodes.Node(number, program, data, options.port) for number in range(3)]
    try:
        for node in cluster:
            node.command[:0] = prefix
            node.start()
        for node in cluster:
            await node.wait_ready()
        yield cluster
    finally:
        nodes.stop_all(cluster)
    shutil.rmtree(data)


class ClientProcess:
    """It ends with its input."""

    def __init__(self, options, mode, version, cluster, prefix=()):
        self.name = f"HTTP/{version}"
        program = f"{options.root}/bench/AkkaKv.Client.Benchmarks/bin/Release/net10.0/AkkaKv.Client.Benchmarks.dll"
        command = [*prefix, "dotnet", program, mode, version, ",".join(map(url_of, cluster))]
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    async def run(self, command, number=0):
        print(command, number, file=self.process.stdin, flush=True)
        try:
            return json.loads(await asyncio.wait_for(asyncio.to_thread(self.process.stdout.readline), HANG_SECONDS))
        except (asyncio.TimeoutError, ValueError):
            self.process.kill()
            raise SystemExit(f"FAILED: the client with {self.name} hangs or has ended in '{command}'") from None
