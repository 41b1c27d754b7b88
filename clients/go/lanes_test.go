package folio

import (
	"strconv"
	"testing"
	"time"
)

func TestALaneThatWasIdleForAnHourIsDropped(t *testing.T) {
	var lanes lanes
	first := lanes.take()
	lanes.release(first, nil)
	lanes.free[0].succeededAt = time.Now().Add(-laneIdleMax)
	if next := lanes.take(); next.name == first.name || next.turn != 1 {
		t.Errorf("got lane %v, want a new one instead of %v", next, first)
	}
}

func TestARejectedNewLaneDoesNotHideOneThatWorks(t *testing.T) {
	var lanes lanes
	works, refused := lanes.take(), lanes.take()
	lanes.release(works, nil)
	lanes.release(refused, &Error{Code: NotExecuted})
	if next := lanes.take(); next.name != works.name || next.turn != 2 {
		t.Errorf("got lane %v, want the next turn of %v", next, works)
	}
}

func TestTokensWithoutASubjectHaveTheirOwnLanesUpToALimit(t *testing.T) {
	var subjects lanesBySubject
	seen := map[*lanes]bool{}
	for _, token := range []string{"", "opaque", "not.a.jwt", "e30.e30.a", "e30.e30.b", "e30.bnVsbA.a", "e30.__8.a"} {
		own := subjects.of(token)
		if seen[own] || subjects.of(token) != own {
			t.Errorf("%q doesn't have its own lanes", token)
		}
		seen[own] = true
	}
	for number := 0; number < subjectsMax; number++ {
		subjects.of(strconv.Itoa(number))
	}
	if len(subjects.lanes) != subjectsMax {
		t.Errorf("got %d subjects, want %d", len(subjects.lanes), subjectsMax)
	}
}
