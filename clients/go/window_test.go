package folio

import (
	"context"
	"testing"
	"time"
)

func within(deadline time.Duration) attempts {
	return newAttempts(RetryLimits{}, deadline, keyed, 1)
}

// fullWindow also returns a function that ends one of the draws in flight.
func fullWindow() (*drawWindow, func()) {
	window := newDrawWindow(newBalancer([]*node{{}}))
	var held *place
	for count := 0; count < inFlightMin; count++ {
		held = window.enter(context.Background(), "RUN", within(time.Hour))
	}
	return window, func() { window.leave(held, unsentError("")) }
}

func TestACancelledDrawLeavesTheQueueAndTakesNoPlace(t *testing.T) {
	window, endOne := fullWindow()
	cancelled, cancel := context.WithCancel(context.Background())
	cancel()
	if window.enter(cancelled, "RUN", within(time.Hour)) != nil {
		t.Error("a full window admitted a draw")
	}
	endOne()
	if window.enter(cancelled, "RUN", within(time.Hour)) == nil {
		t.Error("the free place went to the cancelled draw")
	}
}

func TestSequencesTakeTurnsAndEachSendsItsOldestDraw(t *testing.T) {
	window, endOne := fullWindow()
	draws := each([]string{"RUN", "RUN", "RUN", "SHOP", "SHOP"}, func(prefix string) *waitingDraw {
		_, draw := window.admitOrQueue(prefix, within(time.Hour))
		return draw
	})
	for _, expected := range []int{0, 3, 1, 4, 2} {
		endOne()
		if draws[expected].place == nil {
			t.Fatalf("draw %d didn't get its turn", expected)
		}
	}
}

func TestDrawsThatWereMadeTogetherExpireTogether(t *testing.T) {
	window, endOne := fullWindow()
	_, first := window.admitOrQueue("RUN", within(time.Minute))
	later := first.attempts
	later.lastBeginsAt, later.endsAt = later.lastBeginsAt.Add(tickTime), later.endsAt.Add(tickTime)
	_, second := window.admitOrQueue("RUN", later)
	_, patient := window.admitOrQueue("RUN", within(time.Hour))
	window.mutex.Lock()
	window.admit(first.attempts.lastBeginsAt)
	window.mutex.Unlock()
	endOne()
	if first.place != nil || second.place != nil || patient.place == nil {
		t.Error("only the draw with the long deadline should have been sent")
	}
}

func TestOnlyLastingOverloadKeepsTimeForARetry(t *testing.T) {
	const callsPerSecond = 150
	// The cluster is overloaded, catching up, or down.
	for successesPerSecond, givesUp := range map[int]bool{100: true, 200: false, 0: false} {
		window, now := newDrawWindow(nil), time.Now()
		draw := &waitingDraw{attempts: within(15 * time.Second), queuedAt: now}
		for second := -10; second <= 10; second++ {
			window.lastQueuedAt = now.Add(time.Duration(second) * time.Second)
			for count := 0; count < callsPerSecond; count++ {
				window.queued++
				window.growth.countQueued(window.lastQueuedAt, 15*time.Second)
			}
			window.growth.succeeded += successesPerSecond
		}
		if window.isTooLate(draw, window.lastQueuedAt) != givesUp {
			t.Errorf("with %d successes a second, giving up after 10 s should be %v", successesPerSecond, givesUp)
		}
	}
}
