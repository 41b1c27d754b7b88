"""Picks the node for each attempt."""

from __future__ import annotations

import random
import threading
import time
from typing import Callable, Optional, Sequence

#: How long a node that failed is skipped while others are available.
REST_SECONDS = 1.0
#: A node that completes none of its draws for this long is silent. Replacing a frozen leader takes about as long.
SILENT_SECONDS = 1.5


class Balancer:
    """Spreads calls round-robin, and remembers the leader. A node that failed is skipped for a moment.

    Thread-safe.
    """

    def __init__(self, addresses: Sequence[str]) -> None:
        self.addresses = tuple(addresses)
        self.has_reached_node = False
        self._resting_until = [0.0] * len(self.addresses)
        #: Draws have their own position: interleaved with other calls, they might never reach the leader.
        self._positions = dict.fromkeys(("draws", "others"), random.randrange(len(self.addresses)))
        #: The node whose latest response to a draw said that it leads.
        self.leader: Optional[str] = None
        #: Until then, calls other than draws may go to the leader. Each success there extends it.
        self._leader_serves_until = 0.0
        self._lock = threading.Lock()

    def take(self, prefers_leader: bool = False) -> str:
        """Picks the node for an attempt of any call but a draw."""
        with self._lock:
            if prefers_leader and self.leader is not None and time.monotonic() < self._leader_serves_until:
                return self.leader
            return self._next("others", lambda _: 0.0)

    def take_for_draws(self, postponed_seconds: Callable[[str], float]) -> str:
        """Picks a node round-robin, whether or not the leader is known."""
        with self._lock:
            return self._next("draws", postponed_seconds)

    def _next(self, calls: str, postponed_seconds: Callable[[str], float]) -> str:
        """The next node that is neither skipped nor postponed; if all are, the one that is due first."""
        now = time.monotonic()
        count = len(self.addresses)
        indexes = [(self._positions[calls] + offset) % count for offset in range(count)]
        chosen = min(indexes, key=lambda at: max(self._resting_until[at] - now, postponed_seconds(self.addresses[at])))
        self._positions[calls] = (chosen + 1) % count
        return self.addresses[chosen]

    def failed(self, address: str) -> None:
        self._note(address, time.monotonic() + REST_SECONDS, False)

    def unsuccessful(self, address: str) -> None:
        """Notes any error, because another node may accept a key that the leader has rejected."""
        with self._lock:
            if self.leader == address:
                self._leader_serves_until = 0.0

    def succeeded(self, address: str, at_leader: Optional[bool]) -> None:
        """Only responses to draws have `at_leader`."""
        self._note(address, 0.0, at_leader)

    def _note(self, address: str, resting_until: float, leads: Optional[bool]) -> None:
        with self._lock:
            self._resting_until[self.addresses.index(address)] = resting_until
            if leads:
                self.leader = address
            elif leads is False and self.leader == address:
                self.leader = None
            if self.leader == address:
                self._leader_serves_until = time.monotonic() + SILENT_SECONDS
