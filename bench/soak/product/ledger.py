"""All that a soak must remember to continue after an interruption."""

import enum
import json
import pickle
import sqlite3
import threading
from collections.abc import Iterable
from typing import Any

SCHEMA = """
pragma journal_mode = wal;
pragma synchronous = off;
create table if not exists objects (name text primary key, pickled blob) without rowid;
create table if not exists ids (scheme text, id text, primary key (scheme, id)) without rowid;
create table if not exists rows (kind text, json text);
"""


class Condition(enum.StrEnum):
    WRONG_REPLY = "no wrong reply"
    LOST_WRITE = "no lost write"
    REPEATED_ID = "no repeated id"
    CRASH = "no crash"
    FAILED_REQUEST = "no request fails without a fault"
    GROWTH = "memory, descriptors and files after a compaction are within a tenth of the second hour's"
    REAPING = "dead keys are reaped in each hour after the first"
    INCOMPLETE = "every workload ran, and the cluster recovered from every fault"


class Ledger:
    """Each call is a transaction. Nothing is synced, so the ledger survives a kill of the soak, but not a power cut."""

    def __init__(self, path: str) -> None:
        self._database = sqlite3.connect(path, isolation_level=None, check_same_thread=False)
        self._database.executescript(SCHEMA)
        self._lock = threading.Lock()

    def save(self, name: str, value: object) -> None:
        self._run("insert or replace into objects values (?, ?)", name, pickle.dumps(value))

    def load(self, name: str, default: object = None) -> Any:
        found = self._run("select pickled from objects where name = ?", name)
        return pickle.loads(found[0][0]) if found else default

    def delete(self, name: str) -> None:
        self._run("delete from objects where name = ?", name)

    def add_ids(self, scheme: str, ids: Iterable[str]) -> list[str]:
        """Returns the ids that the ledger already had."""
        insert = "insert or ignore into ids values (?, ?)"
        with self._lock, self._database:
            self._database.execute("begin")
            return [one for one in ids if self._database.execute(insert, (scheme, one)).rowcount == 0]

    def any_id(self, scheme: str) -> str:
        return str(self._run("select id from ids where scheme = ? limit 1", scheme)[0][0])

    def count_ids(self) -> dict[str, int]:
        return dict(self._run("select scheme, count(*) from ids group by scheme"))

    def append(self, kind: str, **row: object) -> None:
        self._run("insert into rows values (?, ?)", kind, json.dumps(row))

    def rows(self, kind: str) -> list[dict[str, Any]]:
        return [json.loads(text) for text, in self._run("select json from rows where kind = ? order by rowid", kind)]

    def _run(self, statement: str, *arguments: object) -> list[Any]:
        with self._lock:
            return self._database.execute(statement, arguments).fetchall()
