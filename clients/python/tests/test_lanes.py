import unittest

from folio_numbers import FolioError
from folio_numbers.lanes import IDLE_SECONDS_MAX, Lanes


class FreeLanes(unittest.TestCase):
    def test_a_lane_that_was_idle_for_an_hour_is_dropped(self) -> None:
        lanes = Lanes()
        first = lanes.take()
        lanes.release(first, None)
        first.answered_at -= IDLE_SECONDS_MAX
        self.assertNotEqual(lanes.take().name, first.name)

    def test_a_rejected_new_lane_does_not_hide_one_that_works(self) -> None:
        lanes = Lanes()
        works, refused = lanes.take(), lanes.take()
        lanes.release(works, None)
        lanes.release(refused, FolioError("NOT_EXECUTED", "no room for another key"))
        self.assertIs(lanes.take(), works)


if __name__ == "__main__":
    unittest.main()
