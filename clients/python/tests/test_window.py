import math
import time
import unittest
from concurrent.futures import Future
from unittest import mock

from folio_numbers.balancer import Balancer
from folio_numbers.failover import Attempts, RetryLimits
from folio_numbers.placement import IN_FLIGHT_MIN
from folio_numbers.window import Place, ThreadWindow


class Window(unittest.TestCase):
    def setUp(self) -> None:
        self.window = ThreadWindow(Balancer(["node"]))
        self.in_flight = [self.enter() for _ in range(IN_FLIGHT_MIN)]

    def enter(self, prefix: str = "RUN", deadline_ms: float = math.inf) -> Place:
        return self.window.enter(prefix, Attempts(RetryLimits(), deadline_ms, "keyed", 1), Future)

    def test_a_cancelled_draw_passes_its_place_on_whether_or_not_it_was_admitted(self) -> None:
        first, second, third = self.enter(), self.enter(), self.enter()
        self.window.leave(first)
        self.assertFalse(second.decided.done())
        self.window.leave(self.in_flight.pop())
        self.assertEqual([second.address, third.address], ["node", ""])
        self.window.leave(second)
        self.assertTrue(third.address and third.decided.done())

    def test_sequences_take_turns_and_each_sends_its_oldest_draw(self) -> None:
        places = [self.enter(prefix) for prefix in ["RUN", "RUN", "RUN", "SHOP", "SHOP"]]
        for expected in [0, 3, 1, 4, 2]:
            self.window.leave(self.in_flight.pop())
            self.assertEqual(places[expected].address, "node")

    def test_draws_that_were_made_together_expire_together(self) -> None:
        began = time.monotonic()
        with mock.patch("time.monotonic", return_value=began):
            places = [self.enter("RUN", deadline_ms) for deadline_ms in [15_000, 15_300, 60_000]]
        with mock.patch("time.monotonic", return_value=began + 14.1):
            self.window.leave(self.in_flight.pop())
        self.assertEqual([place.address for place in places], ["", "", "node"])

    def longest_wait(self, burst: int, calls_per_second: int) -> float:
        """Simulates a minute in which 100 draws a second succeed, and returns the longest that one was queued."""
        now, longest = 0.0, 0.0
        with mock.patch("time.monotonic", lambda: now):
            waiting = [self.enter("RUN", 15_000) for _ in range(burst)]
            while now < 60:
                now += 0.5
                waiting += [self.enter("RUN", 15_000) for _ in range(calls_per_second // 2)]
                for place in self.in_flight[:50]:
                    place.at_leader = True
                    self.window.leave(place)
                sent = [place for place in waiting if place.address]
                longest = max([longest] + [now - place.queued_at for place in sent if place.decided])
                self.in_flight = self.in_flight[50:] + sent
                waiting = [place for place in waiting if place in place.sequence.waiting]
        return longest

    def test_under_lasting_overload_draws_are_sent_with_time_for_a_retry(self) -> None:
        self.assertEqual(self.longest_wait(burst=0, calls_per_second=150), 8.5)

    def test_a_burst_beside_other_calls_uses_its_whole_deadline(self) -> None:
        self.assertEqual(self.longest_wait(burst=1350, calls_per_second=50), 13.5)


if __name__ == "__main__":
    unittest.main()
