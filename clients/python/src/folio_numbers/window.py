"""Limits a client's draws in flight. clients/README.md#overload explains the rule."""

from __future__ import annotations

import asyncio
import concurrent.futures
import math
import threading
import time
from collections import OrderedDict, deque
from typing import Any, Callable, Optional

from .balancer import Balancer
from .errors import FolioError, FolioErrorCode
from .failover import Attempts
from .placement import IN_FLIGHT_MIN, Placement, Route
from .queue_growth import QueueGrowth

#: Enough for 20 000 draws a second that take 400 ms each.
IN_FLIGHT_MAX = 8192
#: The part of an attempt's timeout that a draw should take at most. A node may give up on a draw after half of the
#: timeout, so a quarter leaves a safety margin.
TIMEOUT_SHARE = 0.25
#: How often the window checks whether a node has fallen silent.
TICK_SECONDS = 0.25


class SequenceDraws(Route):
    def __init__(self, prefix: str) -> None:
        super().__init__()
        self.prefix = prefix
        #: How many are waiting or in flight.
        self.count = 0
        #: Oldest first.
        self.waiting: OrderedDict[Place, None] = OrderedDict()


class Place:
    """A draw's place in the window, or in the queue before it."""

    def __init__(self, window: DrawWindow, sequence: SequenceDraws, attempts: Attempts) -> None:
        self.window = window
        self.sequence = sequence
        self.attempts = attempts
        #: The draw's node; "" unless it was admitted.
        self.address = ""
        #: Set if that node rejected the draw.
        self.rejection: Optional[FolioErrorCode] = None
        #: Set if it executed the draw.
        self.at_leader: Optional[bool] = None
        #: The rest is only for a draw that must wait. This future resolves when it is admitted or has expired.
        self.decided: Any = None
        self.queued_at = 0.0
        self.ends_at = math.inf
        #: Its position among all draws that have ever waited.
        self.ordinal = 0
        #: How many draws were in flight when it left the queue.
        self.queued_behind = 0

    @property
    def expires_at(self) -> float:
        """From then on, too little of the deadline is left to send the draw."""
        return self.ends_at - self.attempts.last_ms / 1000

    def require_admitted(self, request_id: str) -> None:
        """
        Raises:
            FolioError: NOT_EXECUTED
        """
        if not self.address:
            message = "the draw was not sent: the cluster is overloaded or unavailable, and other draws are still waiting"
            raise FolioError("NOT_EXECUTED", message, request_id=request_id)


class DrawWindow:
    """Admits as many draws as the cluster has lately completed. It is thread-safe.

    The others wait, and can still expire unsent. Otherwise an overloaded cluster would spend its time on numbers whose
    callers have given up. A draw stays in flight during its retries, so they take the place of new draws instead of
    adding to them. Each sequence's draws are admitted in the order of the calls, and sequences take turns.
    """

    def __init__(self, balancer: Balancer) -> None:
        self._lock = threading.Lock()
        self._placement = Placement(balancer)
        self._succeeded_at: deque[float] = deque(maxlen=IN_FLIGHT_MAX)
        self._sequences: dict[str, SequenceDraws] = {}
        #: The sequences with waiting draws, in the order of their turns.
        self._rotation: OrderedDict[SequenceDraws, None] = OrderedDict()
        self._growth = QueueGrowth()
        self._queued = 0
        self._last_queued_at = 0.0

    def enter(self, prefix: str, attempts: Attempts, new_future: Callable[[], Any]) -> Place:
        """Admits or queues a draw. Either must end in `leave`."""
        with self._lock:
            self._keep_time()
            sequence = self._sequences.get(prefix) or self._sequences.setdefault(prefix, SequenceDraws(prefix))
            sequence.count += 1
            place = Place(self, sequence, attempts)
            address = None if self._rotation else self._placement.next_node(sequence)
            if address is None or not self._take_room(place, address):
                self._queue(place, new_future())
            return place

    def retry(self, place: Place) -> str:
        """Returns the node for the draw's next attempt."""
        with self._lock:
            self._keep_time()
            place.address = self._placement.retry(place.sequence, place.address)
            return place.address

    def leave(self, place: Place) -> None:
        sequence = place.sequence
        with self._lock:
            self._keep_time()
            if place.at_leader is not None:
                self._succeeded_at.append(time.monotonic())
                self._growth.count_success()
                self._placement.completed(sequence, place.address, place.at_leader)
            elif place.rejection is not None:
                self._placement.rejected(sequence, place.address, place.rejection)
            else:
                sequence.leave(place.address)
            if place.address:
                self._placement.count(sequence, place.address, -1)
            elif place in sequence.waiting:
                self._end_wait(place)
            sequence.count -= 1
            if sequence.count == 0:
                del self._sequences[sequence.prefix]
            self._admit()

    def _keep_time(self) -> None:
        """Advances the time by which nodes fall silent."""
        raise NotImplementedError

    def _queue(self, place: Place, decided: Any) -> None:
        self._queued += 1
        place.decided, place.ordinal = decided, self._queued
        place.queued_at = self._last_queued_at = time.monotonic()
        if (seconds_left := place.attempts.seconds_left()) is not None:
            place.ends_at = place.queued_at + seconds_left
        self._growth.count_queued(place.queued_at, place.ends_at - place.queued_at)
        place.sequence.waiting[place] = None
        self._rotation[place.sequence] = None
        self._admit()

    def _admit(self) -> None:
        """Admits the oldest draw of each sequence in turn, until there is no room."""
        skipped = 0
        while skipped < len(self._rotation):
            sequence = next(iter(self._rotation))
            place = next(iter(sequence.waiting))
            if self._is_too_late(place):
                self._expire(place)
                continue
            address = self._placement.next_node(sequence)
            if address is not None and not self._take_room(place, address):
                # The sequence keeps its turn, or draws with long deadlines would take all room from the others.
                return
            self._rotation.move_to_end(sequence)
            skipped = skipped + 1 if address is None else 0
            if address is not None:
                self._end_wait(place)

    def _is_too_late(self, place: Place) -> bool:
        """While calls keep arriving, a draw gives up early, or every draw would be sent at its last moment. It needs
        time for one attempt, and under lasting overload also for a retry. The end of a burst has no newer draws to make
        room for.
        """
        now = time.monotonic()
        needed_ms = place.attempts.last_ms
        if self._queued - place.ordinal >= IN_FLIGHT_MIN and self._last_queued_at - place.queued_at > needed_ms / 1000:
            needed_ms = place.attempts.with_retry_ms if self._growth.is_lasting(now) else place.attempts.shortest_ms
        return now >= place.ends_at - needed_ms / 1000

    def _expire(self, late: Place) -> None:
        """Fails a draw, and its sequence's next ones if they are nearly as late. Calls that were made together expire
        a few ms apart. If a later one got through, a chronological sequence would reject the earlier ones for good.
        """
        waiting = late.sequence.waiting
        if late in waiting:
            self._end_wait(late)
            while waiting and (place := next(iter(waiting))).expires_at <= late.ends_at:
                self._end_wait(place)

    def _end_wait(self, place: Place) -> None:
        del place.sequence.waiting[place]
        if not place.sequence.waiting:
            del self._rotation[place.sequence]
        # Cancelling a task also cancels the future that it waits for.
        if not place.decided.done():
            place.decided.set_result(None)

    def _take_room(self, place: Place, address: str) -> bool:
        if not self._has_room(self._placement.in_flight_for(address), place.attempts):
            return False
        self._placement.count(place.sequence, address, 1)
        place.address = address
        return True

    def _has_room(self, in_flight: int, attempts: Attempts) -> bool:
        """Whether a new draw is likely to finish in time. With 300 draws in flight and a timeout of 4 s, the cluster
        must have completed at least 301 draws in the last second (TIMEOUT_SHARE of the timeout).
        """
        if in_flight < IN_FLIGHT_MIN:
            return True
        if in_flight >= len(self._succeeded_at):
            return False
        timeout_seconds = max(attempts.timeout_seconds() or math.inf, attempts.shortest_ms / 1000)
        return time.monotonic() - self._succeeded_at[-1 - in_flight] < timeout_seconds * TIMEOUT_SHARE


class ThreadWindow(DrawWindow):
    """For threads. The waiting ones look for silent nodes themselves, so that the client needs no thread for it."""

    def wait(self, place: Place) -> None:
        while place.decided is not None and not place.decided.done():
            concurrent.futures.wait([place.decided], min(TICK_SECONDS, place.expires_at - time.monotonic()))
            with self._lock:
                self._keep_time()
                if time.monotonic() >= place.expires_at:
                    self._expire(place)
                self._admit()

    def _keep_time(self) -> None:
        self._placement.now = time.monotonic()


class AsyncWindow(DrawWindow):
    """For one event loop. It counts a timer's ticks, so that blocking the loop doesn't make a node look silent."""

    _is_ticking = False

    async def wait(self, place: Place) -> None:
        """Every draw yields exactly once, so that draws resume in the order of their admission."""
        if place.decided is None or place.decided.done():
            await asyncio.sleep(0)
            return
        expiry = asyncio.get_running_loop().call_later(place.expires_at - time.monotonic(), self._expire, place)
        try:
            await place.decided
        finally:
            expiry.cancel()
        if place.address:
            place.queued_behind = self._placement.in_flight_for(place.address)

    def _keep_time(self) -> None:
        if not self._is_ticking:
            self._is_ticking = True
            asyncio.get_running_loop().call_later(TICK_SECONDS, self._tick)

    def _tick(self) -> None:
        self._is_ticking = False
        self._placement.now += TICK_SECONDS
        self._admit()
        if self._sequences:
            self._keep_time()
