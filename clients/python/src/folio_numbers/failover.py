"""Decides whether and when a failed call is retried. The caller does the waiting."""

from __future__ import annotations

import math
import random
import sys
import time
from dataclasses import dataclass
from typing import Literal, Optional

from .errors import FolioError

#: Whether a call can be retried after an unknown outcome.
#: "read": it changes nothing, so a retry is always safe.
#: "keyed": an idempotency key, a document or a draw's id makes a retry return the first response.
#: "once": a retry could execute it twice, so it is retried only if it certainly wasn't executed.
Repeatability = Literal["read", "keyed", "once"]

#: How often a client that has never reached a node tries to connect. Its addresses are more likely wrong than the
#: cluster down.
FIRST_CONTACT_ATTEMPTS = 12
#: A call that is safe to retry splits its deadline into this many attempts, so that a frozen node can't use it all.
REPEATABLE_ATTEMPTS_IN_DEADLINE = 3
#: A shorter attempt would time out before the node could answer NOT_EXECUTED, leaving the outcome unknown.
#: A deadline that is shorter than two of them is still halved.
ATTEMPT_MIN_MS = 1000.0
#: A day. Much longer timeouts overflow in gRPC and in Python's locks.
ATTEMPT_MAX_MS = 86_400_000.0
#: No attempt starts with less time left than this, or than a quarter of the deadline if that is shorter.
LAST_ATTEMPT_MIN_MS = 1000.0


@dataclass(frozen=True)
class RetryLimits:
    #: Unlimited by default: a call is retried until its deadline.
    attempts_max: int = sys.maxsize
    #: The pause after every node was tried once; it doubles with each round, and the actual pause is random up to it.
    backoff_first_ms: float = 50.0
    backoff_max_ms: float = 1000.0


def require_deadline(deadline_ms: float) -> None:
    """Raises FolioError VALIDATION_ERROR unless the deadline is a positive number. math.inf is allowed."""
    if not isinstance(deadline_ms, (int, float)) or not deadline_ms > 0:
        message = f"deadline_ms must be a number above 0, not {deadline_ms!r}"
        raise FolioError("VALIDATION_ERROR", message, field="deadline_ms")


class Attempts:
    """The attempts of one call. The deadline runs from its creation."""

    def __init__(self, limits: RetryLimits, deadline_ms: float, repeatability: Repeatability, nodes: int) -> None:
        require_deadline(deadline_ms)
        self._limits = limits
        self._repeatability = repeatability
        self._nodes = nodes
        self._ends_at = _now_ms() + deadline_ms
        #: No attempt starts with less time left.
        self.last_ms = min(LAST_ATTEMPT_MIN_MS, deadline_ms / 4)
        self._last_begins_at = self._ends_at - self.last_ms
        share = 1 if repeatability == "once" else REPEATABLE_ATTEMPTS_IN_DEADLINE
        #: The least time that a whole attempt gets.
        self.shortest_ms = min(ATTEMPT_MIN_MS, deadline_ms / 2)
        self._attempt_ms = max(self.shortest_ms, deadline_ms / share)
        #: The time for an attempt that times out, and a retry.
        self.with_retry_ms = max(self.shortest_ms, deadline_ms / REPEATABLE_ATTEMPTS_IN_DEADLINE) + self.last_ms
        self._count = 0
        self._unknown: Optional[FolioError] = None
        self._refusal: Optional[FolioError] = None
        self.reached_node = False

    def timeout_seconds(self) -> Optional[float]:
        """For the attempt that begins now; None if it has no end."""
        timeout_ms = max(1.0, min(self._ends_at - _now_ms(), self._attempt_ms))
        return None if timeout_ms == math.inf else min(timeout_ms, ATTEMPT_MAX_MS) / 1000

    def seconds_left(self) -> Optional[float]:
        """Until the deadline; None if there is none."""
        return None if self._ends_at == math.inf else (self._ends_at - _now_ms()) / 1000

    def pause_seconds(self, error: FolioError, has_reached_node: bool) -> Optional[float]:
        """How long to wait after this error before the next attempt; None if there is none."""
        self.reached_node = self.reached_node or not error.is_unreached
        if is_late_turn(error):
            return None
        self._count += 1
        if error.code == "OUTCOME_UNKNOWN":
            self._unknown = error
        if error.code == "NOT_EXECUTED" and not error.is_unreached:
            self._refusal = error
        delay_ms = self._delay_ms(error)
        attempts_max = self._limits.attempts_max
        if attempts_max == sys.maxsize and not has_reached_node:
            attempts_max = max(self._nodes, FIRST_CONTACT_ATTEMPTS)
        over = self._count >= attempts_max or _now_ms() + delay_ms >= self._last_begins_at
        return None if over or not self._may_repeat(error) else delay_ms / 1000

    def _may_repeat(self, error: FolioError) -> bool:
        if error.code == "NOT_EXECUTED":
            return True
        return error.code == "OUTCOME_UNKNOWN" and self._repeatability != "once"

    def _delay_ms(self, error: FolioError) -> float:
        """Zero while there are nodes that this round has not asked yet."""
        if self._count % self._nodes != 0:
            return 0.0
        doublings = min(self._count // self._nodes - 1, 30)
        ceiling_ms = min(self._limits.backoff_max_ms, self._limits.backoff_first_ms * 2**doublings)
        asked_ms = min(error.retry_after_ms or 0.0, self._limits.backoff_max_ms)
        return max(asked_ms, random.uniform(0, ceiling_ms))

    def outcome(self, last: FolioError) -> FolioError:
        """Picks the error that the call ends with. If an earlier attempt had an unknown outcome, the call's outcome
        stays unknown even though the last attempt was rejected, because the earlier one may still be applied.
        """
        if last.is_unreached and self._refusal is not None:
            # A node that is down must not hide why another one refused, for example that draws are paused.
            message = f"{last.message}; an earlier attempt was rejected: {self._refusal.message}"
            last = FolioError(last.code, message, request_id=last.request_id, is_unreached=True)
        if self._repeatability == "read":
            if last.code != "OUTCOME_UNKNOWN":
                return last
            return FolioError("NOT_EXECUTED", last.message, request_id=last.request_id)
        unknown = self._unknown
        if unknown is None or unknown is last or _rejects_all_attempts(last):
            return last
        message = f"{unknown.message}; the last attempt ended as {last.code}: {last.message}"
        return FolioError(unknown.code, message, request_id=unknown.request_id)


def is_about_node(error: FolioError) -> bool:
    """Whether another node might succeed."""
    return error.code in ("NOT_EXECUTED", "OUTCOME_UNKNOWN", "INTERNAL_ERROR") and not is_late_turn(error)


def is_late_turn(error: FolioError) -> bool:
    """Whether the cluster rejected a lane's idempotency key because the lane has expired or is already past that
    turn. This attempt drew nothing, and retrying with the same key won't either.
    """
    return error.code == "OUTCOME_UNKNOWN" and error.field == "idempotency_key"


def _rejects_all_attempts(error: FolioError) -> bool:
    """Whether a retry's rejection shows that no earlier attempt is in effect. A confirm, release or void that is in
    effect is replayed, so it doesn't conflict with its own reservation or number. Other conflicts prove nothing:
    one on message_id may mean that an earlier attempt released the number to the draw that has it now.
    """
    if error.code == "CONFLICT":
        return error.field in ("reservation_id", "counter")
    return error.code == "IDEMPOTENCY_MISMATCH"


def _now_ms() -> float:
    return time.monotonic() * 1000
