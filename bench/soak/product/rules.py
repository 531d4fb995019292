"""What each kind of object does when one operation runs at a time. Each rule returns the next state and the reply."""

from collections.abc import Hashable

from .model import Operation

Jobs = tuple[str, ...]


def session(value: str | None, operation: Operation) -> tuple[Hashable, Hashable]:
    match operation:
        case ("set", new):
            return new, value
        case ("end",):
            return None, int(value is not None)
    return value, value


def counter(value: int, operation: Operation) -> tuple[Hashable, Hashable]:
    match operation:
        case ("add", amount):
            return value + amount, value + amount
    return value, value


def queue(jobs: tuple[Jobs, Jobs], operation: Operation) -> tuple[Hashable, Hashable]:
    waiting, active = jobs
    match operation:
        case ("push", job):
            return ((*waiting, job), active), len(waiting) + 1
        case ("take",):
            return ((waiting[1:], (*active, waiting[0])), waiting[0]) if waiting else (jobs, None)
        case ("finish", job):
            return (waiting, tuple(other for other in active if other != job)), int(job in active)
    return jobs, jobs


def bank(balances: tuple[int, ...], operation: Operation) -> tuple[Hashable, Hashable]:
    match operation:
        case ("pay if covered", payer, _, amount) if balances[payer] < amount:
            return balances, None
        case (_, payer, payee, amount):
            after = tuple(balance + amount * ((at == payee) - (at == payer)) for at, balance in enumerate(balances))
            return after, (after[payer], after[payee])
    return balances, balances


def account(state: tuple[int, int], operation: Operation) -> tuple[Hashable, Hashable]:
    bookings, balance = state
    match operation:
        case ("book", amount):
            state = bookings + 1, balance + amount
    return state, state
