"""Checks the calls of several clients on one object for linearizability, while they run.

Source: Lowe, "Testing for linearizability" (2017), section 4: an open call is placed in the order only when a reply needs that.
"""

import collections
from collections.abc import Callable, Hashable
from typing import Any

# The name of an operation, and its arguments.
Operation = tuple[Any, ...]
# Gives the next state and the reply.
Rule = Callable[[Any, Operation], tuple[Hashable, Hashable]]
# A state, and the open calls that have already taken effect in it, with their replies.
Candidate = tuple[Hashable, frozenset[tuple[int, Hashable]]]

READ = ("read",)
# The candidates grow with the factorial of the open writes.
OPEN_WRITES_MAX = 4
CALLS_REMEMBERED = 12


class Model:
    """A write with an unknown outcome stays open: it may take effect at any later time, or never."""

    def __init__(self, rule: Rule, state: Hashable) -> None:
        self.rule = rule
        self.candidates: set[Candidate] = {(state, frozenset())}
        self.open: dict[int, Operation] = {}
        # For each open write without a reply, when its client gave up.
        self.unknown: dict[int, float] = {}
        self.calls = 0
        self.recent: collections.deque[str] = collections.deque(maxlen=CALLS_REMEMBERED)
        # While a backup runs, each state that it may find.
        self.watched: set[Hashable] | None = None

    @property
    def is_contradicted(self) -> bool:
        return not self.candidates

    def states(self) -> set[Any]:
        return {state for state, _ in self.candidates}

    def takes_writes(self, arrived_before: float) -> bool:
        """One more write is always allowed if its reply would close all others."""
        writes = [call for call, operation in self.open.items() if operation != READ]
        return len(writes) < OPEN_WRITES_MAX or all(self.unknown.get(call, arrived_before) < arrived_before for call in writes)

    def begin(self, operation: Operation) -> int:
        self.calls += 1
        self.open[self.calls] = operation
        if self.watched is not None and operation != READ:
            self.watched |= self._reachable_states()
        return self.calls

    def on_reply(self, call: int, reply: Hashable, arrived_before: float = 0) -> str | None:
        """Returns the contradiction, if any. `arrived_before` is that of the time at which the call was sent."""
        reached = self._reach(until=call)
        self.candidates = {(state, done - {(call, reply)}) for state, done in reached if (call, reply) in done}
        operation = self.open.pop(call)
        # A read need not meet a write that a minority has stored. A later write settles it.
        is_settled = [old for old, when in self.unknown.items() if operation != READ and when < arrived_before]
        is_visible = [old for old in self.unknown if all((old, None) in done for _, done in self.candidates)]
        if self.is_contradicted:
            allowed = {one for _, done in reached for other, one in done if other == call}
            return f"{operation} gave {reply!r}; the model allows {sorted(map(repr, allowed))[:5]}, with the open calls {self.open}"
        for old in {*is_settled, *is_visible}:
            self._close(old)
        return None

    def on_refusal(self, call: int) -> str | None:
        operation = self.open[call]
        if operation != READ:
            self.candidates = {(state, done) for state, done in self.candidates if call not in dict(done)}
        self._close(call)
        return f"{operation} was refused, but another reply has shown its effect" if self.is_contradicted else None

    def on_unknown(self, call: int, now: float) -> None:
        if self.open[call] == READ:
            self._close(call)
            return
        self.unknown[call] = now
        self.candidates = {
            (state, frozenset((other, None if other == call else reply) for other, reply in done)) for state, done in self.candidates
        }

    def resume(self, now: float) -> None:
        """The calls that were open at an interruption have no reply."""
        self.watched = None
        for call in self.open.keys() - self.unknown.keys():
            self.on_unknown(call, now)

    def begin_watch(self) -> None:
        self.watched = self._reachable_states()

    def end_watch(self) -> set[Hashable]:
        watched, self.watched = self.watched, None
        assert watched is not None
        return watched

    def _reachable_states(self) -> set[Hashable]:
        return {state for state, _ in self._reach(until=None)}

    def _reach(self, until: int | None) -> set[Candidate]:
        """Lets the open calls take effect in every order, each up to the call `until`."""
        reached, waiting = set(self.candidates), list(self.candidates)
        while waiting:
            state, done = waiting.pop()
            if until in dict(done):
                continue
            for call in self.open.keys() - dict(done).keys():
                after, reply = self.rule(state, self.open[call])
                candidate = after, done | {(call, None if call in self.unknown else reply)}
                if candidate not in reached:
                    reached.add(candidate)
                    waiting.append(candidate)
        return reached

    def _close(self, call: int) -> None:
        del self.open[call]
        self.unknown.pop(call, None)
        self.candidates = {(state, frozenset(one for one in done if one[0] != call)) for state, done in self.candidates}
