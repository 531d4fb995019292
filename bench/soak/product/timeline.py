"""When a fault was active. Times are seconds since 1970."""

import dataclasses
import math

# No request is under way for longer, once the faults that could delay it have ended.
LATE_SECONDS = 60


@dataclasses.dataclass
class Window:
    """It lasts from before the fault until the cluster has recovered."""

    fault: str
    began: float
    ended: float = math.inf


class Timeline:
    def __init__(self) -> None:
        self.windows: list[Window] = []

    def open(self, fault: str, now: float) -> Window:
        self.windows.append(window := Window(fault, now))
        return window

    def fault_between(self, began: float, ended: float) -> str | None:
        return next((window.fault for window in reversed(self.windows) if window.began <= ended and began <= window.ended), None)

    def arrived_before(self, now: float) -> float:
        """A request that was sent before the returned time is no longer under way."""
        horizon = now - LATE_SECONDS
        return min([horizon, *(window.began for window in self.windows if window.ended > horizon)])
