import unittest

from folio_numbers import FolioError
from folio_numbers.lanes import IDLE_SECONDS_MAX, SUBJECTS_MAX, Lanes, LanesBySubject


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

    def test_tokens_without_a_subject_have_their_own_lanes_up_to_a_limit(self) -> None:
        subjects = LanesBySubject()
        tokens = [None, "opaque", "not.a.jwt", "e30.e30.a", "e30.e30.b", "e30.bnVsbA.a", "e30.__8.a"]
        first = [subjects.of(token) for token in tokens]
        self.assertEqual(len(set(first)), len(tokens))
        self.assertEqual([subjects.of(token) for token in tokens], first)
        for number in range(SUBJECTS_MAX):
            subjects.of(str(number))
        self.assertIsNot(subjects.of(None), first[0])


if __name__ == "__main__":
    unittest.main()
