"""When the steps of the schedule begin, also in hours that are shorter than real ones."""

import dataclasses

# From the first fault of an hour to the last one. The upgrade does not count.
MINUTES_OF_FAULTS = 50
# Each fault begins the grace of dead keys again. It takes five minutes, the round that reaps them one, and the last fault some seconds.
REST_SECONDS = 480
REST_SHARE_MAX = 0.4


@dataclasses.dataclass(frozen=True)
class Pace:
    """A short hour has its faults closer together, so that nodes with default settings still reap before the next hour's."""

    hour_seconds: float

    @property
    def minute_seconds(self) -> float:
        rest = min(REST_SECONDS, REST_SHARE_MAX * self.hour_seconds)
        return min(self.hour_seconds / 60, (self.hour_seconds - rest) / MINUTES_OF_FAULTS)

    def clock_of(self, hour: int, minute: float) -> float:
        """Hours count from 0."""
        return hour * self.hour_seconds + minute * self.minute_seconds
