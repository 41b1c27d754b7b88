"""Tells lasting overload from a burst: a burst fills the queue once, and overload adds to it every second."""

import math

PERIOD_SECONDS = 1.0


class QueueGrowth:
    """The window's lock guards it."""

    def __init__(self) -> None:
        self._period_began_at = -math.inf
        self._queued = 0
        self._succeeded = 0
        #: For how long more draws have been queued than have succeeded, and their longest deadline.
        self._growing_seconds = 0.0
        self._deadline_seconds = 0.0

    def count_queued(self, now: float, deadline_seconds: float) -> None:
        if now - self._period_began_at >= PERIOD_SECONDS:
            self._begin_period(now)
        self._queued += 1
        self._deadline_seconds = max(self._deadline_seconds, deadline_seconds)

    def count_success(self) -> None:
        self._succeeded += 1

    def is_lasting(self, now: float) -> bool:
        """The longest deadline counts, so that a patient run that is still starting doesn't cut short a checkout's wait."""
        return not self._has_paused(now) and self._growing_seconds >= self._deadline_seconds

    def _begin_period(self, now: float) -> None:
        if self._has_paused(now) or self._queued <= self._succeeded:
            self._growing_seconds = self._deadline_seconds = 0.0
        # A period without a success is an outage, which says nothing about the cluster's capacity.
        elif self._succeeded > 0:
            self._growing_seconds += now - self._period_began_at
        self._period_began_at = now
        self._queued = self._succeeded = 0

    def _has_paused(self, now: float) -> bool:
        return now - self._period_began_at >= 2 * PERIOD_SECONDS
