"""The idempotency keys that a client generates (clients/README.md)."""

from __future__ import annotations

import base64
import json
import math
import secrets
import threading
import time
from dataclasses import dataclass
from typing import Optional

from .errors import FolioError

#: A cluster keeps a lane for at least this long. By the wall clock, which also runs while the machine sleeps.
IDLE_SECONDS_MAX = 3600.0
SUBJECTS_MAX = 10_000


@dataclass
class Lane:
    """Carries one draw at a time; the cluster keeps only its newest key."""

    name: str
    #: The turn of the lane's next draw.
    turn: int = 1
    answered_at: float = -math.inf

    def new_key(self) -> str:
        # From the operating system, so that a forked process gets another nonce.
        return f"~{self.name}~{self.turn}~{secrets.token_urlsafe(6)}"


class Lanes:
    """Thread-safe."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._client = ""
        self._opened = 0
        #: A stack, so that as few lanes as possible stay in use.
        self._free: list[Lane] = []

    def take(self) -> Lane:
        """Also drops lanes that never drew: at the limit of keys they would hide those that still work."""
        oldest = time.time() - IDLE_SECONDS_MAX
        with self._lock:
            while self._free:
                lane = self._free.pop()
                if lane.answered_at > oldest:
                    return lane
            return self._open()

    def renew(self) -> Lane:
        """Starts over under a new name: the lanes have expired, or a copy of this client uses them."""
        with self._lock:
            self._client = ""
            self._free.clear()
            return self._open()

    def release(self, lane: Lane, error: Optional[FolioError]) -> None:
        """A lane in doubt is never used again, so that the key in the error keeps finding its number."""
        if error is None:
            lane.turn += 1
            lane.answered_at = time.time()
        elif error.code in ("OUTCOME_UNKNOWN", "INTERNAL_ERROR"):
            return
        with self._lock:
            self._free.append(lane)

    def _open(self) -> Lane:
        # Named on first use: workers that fork from a new client get different names.
        self._client = self._client or secrets.token_urlsafe(12)
        self._opened += 1
        return Lane(f"{self._client}.{self._opened}")


class LanesBySubject:
    """The cluster keeps each caller's lanes apart. It would reject a lane's next turn from another one. Thread-safe."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._lanes: dict[str, Lanes] = {}

    def of(self, authorization: Optional[str]) -> Lanes:
        subject = _subject_of(authorization) if authorization else ""
        with self._lock:
            if subject not in self._lanes:
                if len(self._lanes) >= SUBJECTS_MAX:
                    del self._lanes[next(iter(self._lanes))]
                self._lanes[subject] = Lanes()
            return self._lanes[subject]


def _subject_of(authorization: str) -> str:
    """The subject of a JWT, which stays the same when the token is renewed. Any other token stands for itself."""
    try:
        return str(json.loads(base64.urlsafe_b64decode(authorization.split(".")[1] + "=="))["sub"] or authorization)
    except (LookupError, TypeError, ValueError):
        return authorization
