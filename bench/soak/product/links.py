"""Connections by HTTP and by the Redis protocol. They repeat no request, so the models see each attempt."""

import contextlib
import dataclasses
import http.client
import json
import random
import socket
import ssl
import time
from collections.abc import Callable, Iterator, Mapping
from typing import Any

import hiredis

from .processes import HOST, REDIS_OFFSET, Process
from .recorder import Recorder

TIMEOUT_SECONDS = 10
STAY_SECONDS = 20
REDIS_REFUSALS = ("TRYAGAIN", "BUSY", "LOADING", "OOM", "EXECABORT")
Command = tuple[object, ...]


class Failed(Exception):
    """The request may have taken effect."""


class Refused(Failed):
    """The request has had no effect."""


class WrongReply(Failed):
    """No fault permits this reply."""


@dataclasses.dataclass
class Destination:
    servers: Callable[[], list[Process]]
    tls: ssl.SSLContext | None = None
    token: str = ""


class Link:
    """One connection at a time. It moves to a random server now and then, and to another one after a failure."""

    port_offset = 0

    def __init__(self, destination: Destination, recorder: Recorder, workload: str) -> None:
        self.destination, self.recorder, self.workload = destination, recorder, workload
        self.server: Process | None = None
        self._socket: socket.socket | None = None
        self._incarnation = 0
        self._moves_at = 0.0
        self._failed_at: Process | None = None

    def close(self) -> None:
        if self._socket:
            self._socket.close()
        self._socket = None

    def stay(self) -> None:
        self._moves_at = float("inf")

    @contextlib.contextmanager
    def _exchange(self, request: str) -> Iterator[socket.socket]:
        sent, is_sent = time.time(), False
        try:
            try:
                connection, is_sent = self._connect(), True
                yield connection
            except (OSError, http.client.HTTPException) as error:
                raise (Failed if is_sent else Refused)(repr(error)) from error
        except Failed as failure:
            assert self.server
            self.close()
            self._failed_at = self.server
            failure.args = (f"{request[:100]} at {self.server.name}: {failure}",)
            if not isinstance(failure, WrongReply):
                self.recorder.on_failure(self.workload, sent, time.time(), str(failure))
            raise
        self.recorder.on_success(self.workload, time.time() - sent)

    def _connect(self) -> socket.socket:
        servers = self.destination.servers()
        # The socket to a server that has started again would fail long after the fault.
        is_current = self.server and self.server in servers and self.server.incarnation == self._incarnation
        if self._socket and is_current and time.time() < self._moves_at:
            return self._socket
        self.close()
        self.server = random.choice([server for server in servers if server is not self._failed_at] or servers)
        self._incarnation, self._failed_at = self.server.incarnation, None
        self._moves_at = time.time() + STAY_SECONDS * random.uniform(0.5, 1.5)
        self._socket = socket.create_connection((HOST, self.server.port + self.port_offset), TIMEOUT_SECONDS)
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if self.destination.tls:
            self._socket = self.destination.tls.wrap_socket(self._socket, server_hostname=HOST)
        self._log_in(self._socket)
        return self._socket

    def _log_in(self, connection: socket.socket) -> None:
        """HTTP has the credentials in each request instead."""


@dataclasses.dataclass
class Response:
    status: int
    headers: http.client.HTTPMessage
    body: bytes


class HttpLink(Link):
    def request(self, method: str, path: str, expected: tuple[int, ...], body: bytes = b"", headers: Mapping[str, str] = {}) -> Response:
        with self._exchange(f"{method} {path}") as connection:
            client = http.client.HTTPConnection(HOST)
            client.sock = connection
            client.request(method, path, body or None, {"Authorization": f"Bearer {self.destination.token}", **headers})
            answer = client.getresponse()
            response = Response(answer.status, answer.headers, answer.read())
            if answer.will_close:
                self.close()
            if response.status not in expected:
                raise _failure_of(response)
            return response

    def json(self, method: str, path: str, body: object = None, expected: tuple[int, ...] = (200,)) -> Any:
        content = b"" if body is None else json.dumps(body).encode()
        return json.loads(self.request(method, path, expected, content, {"Content-Type": "application/json"} if content else {}).body)


def _failure_of(response: Response) -> Failed:
    text = f"{response.status} {response.body[:500].decode(errors='replace')}"
    # The web server itself answers 408 when a pause of the node outlasts the time for a request.
    if response.status == 408:
        return Failed(text)
    if response.status in (429, 503, 507):
        return (Refused if json.loads(response.body)["outcome"] == "not-attempted" else Failed)(text)
    return WrongReply(text)


class RedisLink(Link):
    port_offset = REDIS_OFFSET

    def __init__(self, destination: Destination, recorder: Recorder, workload: str, database: int) -> None:
        super().__init__(destination, recorder, workload)
        self.database = database

    def run(self, *command: object) -> Any:
        with self._exchange(" ".join(str(part)[:40] for part in command)) as connection:
            return _result_of(_converse(connection, command)[0])

    def transact(self, *commands: Command) -> Any:
        with self._exchange(f"MULTI {commands}") as connection:
            begun, *_, results = _converse(connection, ("MULTI",), *commands, ("EXEC",))
            if isinstance(begun, hiredis.ReplyError):
                # Without the MULTI, the commands may have run one by one.
                raise (Failed if str(begun).startswith(REDIS_REFUSALS) else WrongReply)(str(begun))
            return _result_of(results)

    def _log_in(self, connection: socket.socket) -> None:
        for reply in _converse(connection, ("AUTH", self.destination.token), ("SELECT", self.database)):
            _result_of(reply)


def _converse(connection: socket.socket, *commands: Command) -> list[Any]:
    texts = [[str(part) for part in command] for command in commands]
    connection.sendall("".join(f"*{len(parts)}\r\n" + "".join(f"${len(one)}\r\n{one}\r\n" for one in parts) for parts in texts).encode())
    reader = hiredis.Reader(encoding="latin-1")
    replies: list[Any] = []
    while len(replies) < len(commands):
        if (reply := reader.gets()) is not False:
            replies.append(_frozen(reply))
        elif received := connection.recv(1 << 16):
            reader.feed(received)
        else:
            raise ConnectionResetError("the node closed the connection")
    return replies


def _frozen(reply: Any) -> Any:
    return tuple(map(_frozen, reply)) if isinstance(reply, list) else reply


def _result_of(reply: Any) -> Any:
    if not isinstance(reply, hiredis.ReplyError):
        return reply
    text = str(reply)
    raise (Refused if text.startswith(REDIS_REFUSALS) else Failed if text.startswith("INDETERMINATE") else WrongReply)(text)
