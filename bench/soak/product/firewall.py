"""Cuts the links between nodes. Clients still reach all of them."""

import contextlib
import ctypes
import os
import subprocess
from collections.abc import Iterator

from .processes import AKKA_OFFSET, PEER_OFFSET, Process

CLONE_NEWNET = 0x40000000


def enter_own_network() -> None:
    """The rules then affect no other program, and end with the soak. Call it before any thread starts."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
        raise SystemExit(f"The soak needs a network namespace: {os.strerror(ctypes.get_errno())}. Run it as root.")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


@contextlib.contextmanager
def cut(one_side: list[Process], other_side: list[Process]) -> Iterator[None]:
    rules = _rule(one_side, other_side) + _rule(other_side, one_side)
    _apply(f"table inet cut {{\nchain out {{ type filter hook output priority 0; {rules} }}\n}}")
    try:
        yield
    finally:
        _apply("delete table inet cut")


def _rule(senders: list[Process], receivers: list[Process]) -> str:
    groups = ", ".join(str(node.group) for node in senders)
    ports = ", ".join(str(node.port + offset) for node in receivers for offset in (PEER_OFFSET, AKKA_OFFSET))
    return f"meta skgid {{ {groups} }} tcp dport {{ {ports} }} drop; "


def _apply(script: str) -> None:
    subprocess.run(["nft", "-f", "-"], input=script, text=True, check=True)
