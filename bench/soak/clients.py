"""Clients that write keys of their own and remember what was acknowledged, and clients that hold a connection and say nothing."""

import asyncio
import base64
import collections
import json
import random
import zlib

from history import KeyHistory

CONTEXT = "x-akkakv-context"
HEADERS_BYTES_MAX = 1 << 17
ANSWER_SECONDS = 15
KEYS_OF_EACH = 10
SIBLINGS_MAX = 5


class NotSent(Exception):
    """No connection: the request was not sent."""


class NoAnswer(Exception):
    """The connection broke or the answer did not come: the outcome of a write is unknown."""


class Connection:
    """One connection at a time, to any of the ports. After a failure the next request uses another node."""

    def __init__(self, ports):
        self.ports = ports
        self.at = random.randrange(len(ports))
        self.reader = self.writer = None

    async def request(self, method, path, body=b"", headers=()):
        if self.writer is None:
            await self.open()
        lines = [f"{method} {path} HTTP/1.1", "Host: soak", f"Content-Length: {len(body)}", *headers]
        try:
            async with asyncio.timeout(ANSWER_SECONDS):
                self.writer.write("\r\n".join([*lines, "", ""]).encode() + body)
                await self.writer.drain()
                return await self.read_answer()
        except (OSError, EOFError, TimeoutError) as broken:
            self.close()
            raise NoAnswer(type(broken).__name__) from broken

    async def open(self):
        self.at = (self.at + 1) % len(self.ports)
        try:
            async with asyncio.timeout(ANSWER_SECONDS):
                self.reader, self.writer = await asyncio.open_connection("127.0.0.1", self.ports[self.at], limit=HEADERS_BYTES_MAX)
        except (OSError, TimeoutError) as refused:
            raise NotSent from refused

    async def read_answer(self):
        head = (await self.reader.readuntil(b"\r\n\r\n")).decode("latin-1").split("\r\n")
        status = int(head[0].split()[1])
        headers = {name.lower(): value.strip() for name, _, value in (line.partition(":") for line in head[1:] if line)}
        if headers.get("transfer-encoding") == "chunked":
            body = b""
            while size := int(await self.reader.readline(), 16):
                body += (await self.reader.readexactly(size + 2))[:-2]
            await self.reader.readline()
        else:
            body = await self.reader.readexactly(int(headers.get("content-length", 0)))
        if headers.get("connection", "").lower() == "close":
            self.close()
        return status, headers, body

    def close(self):
        if self.writer is not None:
            self.writer.close()
        self.reader = self.writer = None


class ActiveClient:
    """Reads, writes and deletes its keys in a random order, one request at a time."""

    def __init__(self, number, ports, pause, fault_now):
        self.connection = Connection(ports)
        self.pause = pause
        # Returns the latest fault and the port of its node, for the counts of failures.
        self.fault_now = fault_now
        self.keys = [KeyHistory(f"/kv/soak/client-{number}-key-{key}") for key in range(KEYS_OF_EACH)]
        self.counts = collections.Counter()
        self.errors = []

    async def run(self, stop):
        while not stop.is_set():
            await asyncio.sleep(random.uniform(0, 2 * self.pause))
            await self.step(random.choice(self.keys))

    async def step(self, key):
        drawn = random.random()
        if drawn < 0.5 or (key.context is None and key.writes > 0):
            await self.read(key)
        elif drawn < 0.55 and len(key.held) < SIBLINGS_MAX:
            await self.write(key, sends_context=False)
        elif drawn < 0.6 and key.context is not None:
            await self.write(key, sends_context=True, is_delete=True)
        else:
            await self.write(key, sends_context=key.context is not None)

    async def write(self, key, sends_context, is_delete=False):
        name = key.next_name()
        headers = [f"{CONTEXT}: {key.context}"] if sends_context else []
        try:
            if is_delete:
                status, answer, body = await self.connection.request("DELETE", key.path, headers=headers)
            else:
                status, answer, body = await self.connection.request("PUT", key.path, value_of(name), headers)
        except NotSent:
            self.count_failure("not connected")
        except NoAnswer as broken:
            self.count_failure(f"write without an answer ({broken})")
            key.on_unknown(name, sends_context, is_delete)
        else:
            if status == 204:
                self.counts["writes"] += 1
                key.on_acknowledged(name, sends_context, answer.get(CONTEXT), is_delete)
                return
            problem = self.problem_of(status, body)
            self.count_failure(f"write {status} {problem['type'].rpartition(':')[2]}, {problem['outcome']}")
            if problem["outcome"] != "not-attempted":
                key.on_unknown(name, sends_context, is_delete)

    async def read(self, key, query="", is_last=False):
        """Reads a key and checks the result. Returns whether there was one."""
        try:
            status, answer, body = await self.connection.request("GET", key.path + query, headers=["Accept: application/json"])
        except (NotSent, NoAnswer) as broken:
            self.count_failure(f"read without an answer ({broken})" if isinstance(broken, NoAnswer) else "not connected")
            return False
        if status not in (200, 300, 404):
            self.count_failure(f"read {status} {self.problem_of(status, body)['type'].rpartition(':')[2]}")
            return False
        values = [body] if status == 200 else []
        if status == 300:
            values = [base64.b64decode(sibling["value"]) for sibling in json.loads(body)["siblings"]]
        self.counts["reads"] += 1
        when = "at the end" if is_last else "during the load"
        errors = [f"{value[:80]!r} has another length than what was written" for value in values if value != value_of(name_of(value))]
        errors += key.on_read([name_of(value) for value in values], answer.get(CONTEXT))
        self.errors += [f"{when}, through node {self.connection.at + 1}: {error}" for error in errors]
        return True

    def problem_of(self, status, body):
        """The web server itself answers 408 without a body when a pause of the node outlasts the time for a request's headers."""
        try:
            return json.loads(body)
        except ValueError:
            if status != 408:
                self.errors.append(f"a response with status {status} is no problem document: {body[:80]!r}")
            return {"type": "without a document", "outcome": "unknown"}

    def count_failure(self, text):
        fault, port = self.fault_now()
        where = "the faulty" if port == self.connection.ports[self.connection.at] else "a healthy"
        self.counts[f"{text}, after {fault}, through {where} node"] += 1

    async def read_back(self):
        """Reads every key at the default quorum, then from all owners."""
        for key in self.keys:
            for query in ("", "?r=3"):
                for _ in range(20):
                    if await self.read(key, query, is_last=True):
                        break
                    await asyncio.sleep(0.5)
                else:
                    self.errors.append(f"at the end {key.path}{query} cannot be read")


def value_of(name):
    """Mostly 100 bytes, some 10 KB, and a few 200 KB. The size follows from the name, so that a reader can check it.

    By its hash: the number of the write would send the large values in waves, and none in the first minutes.
    """
    number = zlib.crc32(name.encode())
    size = 200_000 if number % 100 == 99 else 10_000 if number % 20 == 19 else 100
    return name.encode().ljust(size)


def name_of(value):
    return value.decode().rstrip()


async def hold_connection(port, stop):
    """Sends one request and then nothing. Connects again when the node closes the connection."""
    connection = Connection([port])
    while not stop.is_set():
        try:
            await connection.request("GET", "/kv/soak/idle")
            if connection.reader is not None:
                await connection.reader.read(1)
        except (NotSent, NoAnswer, OSError):
            pass
        connection.close()
        await asyncio.sleep(random.uniform(1, 5))
