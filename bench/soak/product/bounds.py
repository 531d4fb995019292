"""Models of the objects whose replies have bounds, not one right value."""

import dataclasses


@dataclasses.dataclass
class MergedCounter:
    """A counter that one client increments at a sloppy quorum. Only a read of all owners must have every increment."""

    least: int = 0
    most: int = 0

    def on_read(self, value: int, has_all_owners: bool) -> str | None:
        if value > self.most:
            return f"it is {value}, but at most {self.most} increments can have run"
        if has_all_owners:
            least, self.least = self.least, value
            if value < least:
                return f"it is {value}, but {least} increments were acknowledged or read"
        return None


@dataclasses.dataclass
class Lease:
    """The grants of one lock, in the order of their replies."""

    token: int = 0
    # The holder of that token relies on the lock until then.
    held_until: float = 0

    def on_grant(self, token: int, token_when_sent: int, until: float, now: float) -> str | None:
        # A reply that comes after its lease may have been overtaken by those of later holders.
        earlier = self.token if now < until else token_when_sent
        if token <= earlier or token == self.token:
            return f"the fencing token {token} was granted after {self.token}"
        if now < min(until, self.held_until):
            return f"the token {token} was granted while the lease of {self.token} had {self.held_until - now:.3f} s left"
        if token > self.token:
            self.token, self.held_until = token, until
        return None

    def before_release(self, token: int) -> None:
        if token == self.token:
            self.held_until = 0
