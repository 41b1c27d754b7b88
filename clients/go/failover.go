package folio

import (
	"math/rand"
	"time"
)

// repeatability says whether a call can be retried after an unknown outcome.
type repeatability int

const (
	// read changes nothing, so a retry is always safe.
	read repeatability = iota
	// keyed: an idempotency key, a document or a draw's id makes a retry return the first response.
	keyed
	// once: a retry could execute it twice, so it is retried only if it certainly wasn't executed.
	once
)

const (
	// How often a client that has never reached a node tries to connect. Its addresses are more likely wrong than the
	// cluster down.
	firstContactAttempts = 12
	// A call that is safe to retry splits its deadline into this many attempts, so that a frozen node can't use it all.
	repeatableAttemptsInDeadline = 3
	// A shorter attempt would time out before the node could answer NOT_EXECUTED, leaving the outcome unknown. A deadline
	// shorter than two of these is still halved.
	attemptMin = time.Second
	// The other clients have the same limit, because their timers overflow.
	attemptMax = 24 * time.Hour
	// No attempt starts with less time left than this, or than a quarter of the deadline if that is shorter.
	lastAttemptMin = time.Second
)

// RetryLimits limits the attempts of a call. Zero values use the defaults.
type RetryLimits struct {
	// AttemptsMax is unlimited by default: a call is retried until its deadline.
	AttemptsMax int
	// BackoffFirst is the pause after every node was tried once, 50 ms by default. It doubles with each round up to
	// BackoffMax, 1 s by default, and the actual pause is random up to that limit.
	BackoffFirst, BackoffMax time.Duration
}

func (l RetryLimits) withDefaults() RetryLimits {
	if l.BackoffFirst == 0 {
		l.BackoffFirst = 50 * time.Millisecond
	}
	if l.BackoffMax == 0 {
		l.BackoffMax = time.Second
	}
	return l
}

// attempts tracks the attempts of one call.
type attempts struct {
	limits        RetryLimits
	repeatability repeatability
	nodes         int
	endsAt        time.Time
	lastBeginsAt  time.Time
	attemptTime   time.Duration
	count         int
	unknown       *Error
	refusal       *Error
	reachedNode   bool
	// shortest is the least time that a whole attempt gets.
	shortest time.Duration
	// withRetry is the time for an attempt that times out, and a retry.
	withRetry time.Duration
}

func newAttempts(limits RetryLimits, deadline time.Duration, repeatability repeatability, nodes int) attempts {
	share := time.Duration(repeatableAttemptsInDeadline)
	if repeatability == once {
		share = 1
	}
	endsAt, shortest := time.Now().Add(deadline), shorter(attemptMin, deadline/2)
	last := shorter(lastAttemptMin, deadline/4)
	return attempts{
		limits:        limits,
		repeatability: repeatability,
		nodes:         nodes,
		endsAt:        endsAt,
		lastBeginsAt:  endsAt.Add(-last),
		attemptTime:   longer(shortest, shorter(deadline/share, attemptMax)),
		shortest:      shortest,
		withRetry:     longer(shortest, deadline/repeatableAttemptsInDeadline) + last,
	}
}

// timeout returns the timeout of the next attempt.
func (a *attempts) timeout() time.Duration {
	return longer(time.Millisecond, shorter(time.Until(a.endsAt), a.attemptTime))
}

// after says how long to wait before the next attempt, and whether there is one.
func (a *attempts) after(failure *Error, hasReachedNode bool) (pause time.Duration, again bool) {
	a.count++
	a.reachedNode = a.reachedNode || !failure.unreached
	if failure.Code == OutcomeUnknown {
		a.unknown = failure
	}
	if failure.Code == NotExecuted && !failure.unreached {
		a.refusal = failure
	}
	pause = a.pause(failure)
	usedUp := a.count >= a.limits.AttemptsMax
	if a.limits.AttemptsMax == 0 {
		usedUp = !hasReachedNode && a.count >= firstContactAttempts && a.count >= a.nodes
	}
	over := usedUp || !time.Now().Add(pause).Before(a.lastBeginsAt)
	return pause, !over && a.mayRepeat(failure)
}

func (a *attempts) mayRepeat(failure *Error) bool {
	return failure.Code == NotExecuted || (failure.Code == OutcomeUnknown && a.repeatability != once)
}

// pause is zero while there are nodes that this round has not asked yet.
func (a *attempts) pause(failure *Error) time.Duration {
	if a.count%a.nodes != 0 {
		return 0
	}
	ceiling := a.limits.BackoffFirst
	for round := 1; round < a.count/a.nodes && ceiling < a.limits.BackoffMax; round++ {
		ceiling *= 2
	}
	drawn := time.Duration(rand.Float64() * float64(shorter(ceiling, a.limits.BackoffMax)))
	return longer(drawn, shorter(failure.RetryAfter, a.limits.BackoffMax))
}

// outcome picks the error that the call ends with. If an earlier attempt had an unknown outcome, the call's outcome
// stays unknown even though the last attempt was rejected, because the earlier one may still be applied.
func (a *attempts) outcome(last *Error) *Error {
	if last.unreached && a.refusal != nil {
		// A node that is down must not hide why another one refused, for example that draws are paused.
		explained := *last
		explained.Message += "; an earlier attempt was rejected: " + a.refusal.Message
		last = &explained
	}
	if a.repeatability == read {
		if last.Code != OutcomeUnknown {
			return last
		}
		harmless := *last
		harmless.Code = NotExecuted
		return &harmless
	}
	if a.unknown == nil || a.unknown == last || last.rejectsAllAttempts() {
		return last
	}
	unknown := *a.unknown
	unknown.Message += "; the last attempt ended as " + string(last.Code) + ": " + last.Message
	unknown.cause = last
	return &unknown
}

// rejectsAllAttempts reports whether a retry's rejection shows that no earlier attempt is in effect. A confirm,
// release or void that is in effect is replayed, so it doesn't conflict with its own reservation or number. Other
// conflicts prove nothing: one on message_id may mean that an earlier attempt released the number to its new draw.
func (e *Error) rejectsAllAttempts() bool {
	if e.Code == Conflict {
		return e.Field == "reservation_id" || e.Field == "counter"
	}
	return e.Code == IdempotencyMismatch
}

func shorter(a, b time.Duration) time.Duration {
	if a < b {
		return a
	}
	return b
}

func longer(a, b time.Duration) time.Duration {
	if a > b {
		return a
	}
	return b
}
