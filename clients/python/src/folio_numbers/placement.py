"""Chooses the node for each draw. clients/README.md#which-node explains the rules."""

from __future__ import annotations

import math
from typing import Optional

from .balancer import SILENT_SECONDS, Balancer
from .errors import FolioErrorCode

#: This many draws may be in flight however slow the cluster is, so that a stall can't lock the client out.
IN_FLIGHT_MIN = 256
#: A sequence that has tried every address without finding the leader stays where it is for this long.
REST_SECONDS = 2.0
#: Each node has its own keys and rate limits, so another one may accept a caller that was denied with these codes.
DENIALS = ("UNAUTHENTICATED", "FORBIDDEN", "RATE_LIMIT_EXCEEDED")
#: After a denial, the search for the leader prefers other nodes for this long.
AVOID_SECONDS = 1.0


class Route:
    """Where the draws of one sequence go."""

    def __init__(self) -> None:
        #: None if the next draw should choose a node.
        self.address: Optional[str] = None
        self.in_flight: dict[str, int] = {}
        self.followers_tried = 0
        self.rests_until = -math.inf

    def leave(self, address: str) -> None:
        """Makes the sequence choose again, unless it has already left this node."""
        if self.address == address:
            self.address = None


class Placement:
    """Counts the draws in flight at each node, and keeps those of one sequence at one node, so that they stay in
    order. The window's lock guards it.
    """

    def __init__(self, balancer: Balancer) -> None:
        #: In seconds. The window advances it.
        self.now = 0.0
        self._balancer = balancer
        self._in_flight = dict.fromkeys(balancer.addresses, 0)
        #: When each node last completed a draw, or had none in flight.
        self._quiet_since = dict.fromkeys(balancer.addresses, 0.0)
        self._avoided_until = dict.fromkeys(balancer.addresses, -math.inf)

    def next_node(self, route: Route) -> Optional[str]:
        """The node for a sequence's next draw; None while that draw could overtake earlier ones at another node."""
        route.address = self._unless_silent(self._balancer.leader) or self._current_or_another(route)
        for address, count in route.in_flight.items():
            if count > 0 and address != route.address and not self._is_silent(address):
                return None
        return route.address

    def in_flight_for(self, target: str) -> int:
        """The draws that count against the limit at this node. Those that are stuck don't hold up a node that works."""
        total = sum(self._in_flight.values())
        if total == self._in_flight[target] or self._is_silent(target):
            return total
        return sum(count for address, count in self._in_flight.items() if not self._is_silent(address))

    def count(self, route: Route, address: str, change: int) -> None:
        """Counts a draw that starts or ends at a node."""
        if self._in_flight[address] == 0:
            self._quiet_since[address] = self.now
        self._in_flight[address] += change
        route.in_flight[address] = route.in_flight.get(address, 0) + change

    def retry(self, route: Route, failed: str) -> str:
        """Moves a draw to the node for its retry, and the sequence's other draws follow it there. Retries ignore the
        known leader, because a late response from a leader that is shutting down could mark it as the leader again.
        """
        route.leave(failed)
        address = self._current_or_another(route)
        if address == failed or self._is_stuck(address):
            return failed
        route.address = address
        self.count(route, failed, -1)
        self.count(route, address, 1)
        return address

    def rejected(self, route: Route, address: str, code: FolioErrorCode) -> None:
        """A known leader keeps its draws even after a denial, or one tenant's expired token would slow down all others."""
        self._quiet_since[address] = self.now
        if code in DENIALS:
            self._avoided_until[address] = self.now + AVOID_SECONDS
            route.leave(address)

    def completed(self, route: Route, address: str, at_leader: bool) -> None:
        """A node has executed a draw. If it isn't the leader, the sequence tries the next node."""
        self._quiet_since[address] = self.now
        if at_leader:
            route.followers_tried = 0
        if at_leader or route.address != address or self.now < route.rests_until:
            return
        route.followers_tried += 1
        # Each move waits for the draws in flight, and the leader may not be among the addresses at all.
        if route.followers_tried % len(self._in_flight) == 0:
            route.rests_until = self.now + REST_SECONDS
        else:
            route.address = None

    def _current_or_another(self, route: Route) -> str:
        return self._unless_silent(route.address) or self._balancer.take_for_draws(self._postponed_seconds)

    def _postponed_seconds(self, address: str) -> float:
        """Prefers healthy nodes, then those that denied a draw, silent ones, those that have failed, and stuck ones."""
        if self._is_stuck(address):
            return math.inf
        if self._is_silent(address):
            return 0.002
        return 0.001 if self.now < self._avoided_until[address] else 0.0

    def _unless_silent(self, address: Optional[str]) -> Optional[str]:
        return None if address is None or self._is_silent(address) else address

    def _is_silent(self, address: str) -> bool:
        return self._in_flight[address] > 0 and self.now - self._quiet_since[address] >= SILENT_SECONDS

    def _is_stuck(self, address: str) -> bool:
        """A stuck node gets no more draws, not even retries."""
        return self._in_flight[address] >= IN_FLIGHT_MIN and self._is_silent(address)
