package folio

import (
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
