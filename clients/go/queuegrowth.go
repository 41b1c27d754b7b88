package folio

import "time"

const growthPeriod = time.Second

// queueGrowth tells lasting overload from a burst: a burst fills the queue once, and overload adds to it every second.
type queueGrowth struct {
	periodBeganAt     time.Time
	queued, succeeded int
	// For how long more draws have been queued than have succeeded, and their longest deadline.
	growingFor, deadline time.Duration
}

func (g *queueGrowth) countQueued(now time.Time, deadline time.Duration) {
	if now.Sub(g.periodBeganAt) >= growthPeriod {
		g.beginPeriod(now)
	}
	g.queued++
	g.deadline = longer(g.deadline, deadline)
}

func (g *queueGrowth) countSuccess() {
	g.succeeded++
}

// isLasting goes by the longest deadline, so that a patient run that is still starting doesn't cut short a checkout's wait.
func (g *queueGrowth) isLasting(now time.Time) bool {
	return !g.hasPaused(now) && g.growingFor >= g.deadline
}

func (g *queueGrowth) beginPeriod(now time.Time) {
	switch {
	case g.hasPaused(now) || g.queued <= g.succeeded:
		g.growingFor, g.deadline = 0, 0
	case g.succeeded == 0:
		// This is an outage, which says nothing about the cluster's capacity.
	default:
		g.growingFor += now.Sub(g.periodBeganAt)
	}
	g.periodBeganAt, g.queued, g.succeeded = now, 0, 0
}

func (g *queueGrowth) hasPaused(now time.Time) bool {
	return now.Sub(g.periodBeganAt) >= 2*growthPeriod
}
