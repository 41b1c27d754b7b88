package folio

import (
	"container/list"
	"context"
	"sync"
	"time"
)

// ../README.md#overload explains these rules.
const (
	// This many draws may be in flight however slow the cluster is, so that a stall can't lock the client out.
	inFlightMin = 256
	// Enough for 20 000 draws a second that take 400 ms each.
	inFlightMax = 8192
	// A draw should take at most a quarter of its attempt's timeout. A node may give up on it after half, so this leaves
	// a safety margin.
	timeoutDivisor = 4
	// A node that completes none of its draws for this long is silent. Replacing a frozen leader takes about as long.
	silenceTime = 1500 * time.Millisecond
	// While draws wait, the window checks this often whether a node has fallen silent.
	tickTime = 250 * time.Millisecond
)

// drawWindow limits a client's draws in flight to what the cluster has lately completed. The others wait here, where
// they can still expire unsent. Otherwise an overloaded cluster would spend its time on numbers whose callers have given
// up. A draw stays in flight during its retries, so they take the place of new draws instead of adding to them.
//
// Each sequence's draws leave the queue oldest first, and sequences take turns. Goroutines have no order beyond that, so
// unlike the other clients, this one doesn't keep a sequence at one node.
type drawWindow struct {
	balancer *balancer

	// mutex also guards the load of each node.
	mutex sync.Mutex
	// succeededAt is a ring with the times of the latest successes. The next one goes to index position.
	succeededAt []time.Time
	position    int
	// queues has the sequences with waiting draws, by prefix. rotation has them in the order of their turns.
	queues   map[string]*drawQueue
	rotation list.List
	// queued counts the draws that have ever waited.
	queued       int
	lastQueuedAt time.Time
	growth       queueGrowth
	isTicking    bool
}

func newDrawWindow(balancer *balancer) *drawWindow {
	return &drawWindow{balancer: balancer, queues: map[string]*drawQueue{}}
}

type nodeLoad struct {
	inFlight int
	// quietSince is when the node last completed a draw, or had none in flight.
	quietSince time.Time
}

func (l *nodeLoad) add(now time.Time) {
	if l.inFlight == 0 {
		l.quietSince = now
	}
	l.inFlight++
}

func (l *nodeLoad) isSilent(now time.Time) bool {
	return l.inFlight > 0 && now.Sub(l.quietSince) >= silenceTime
}

// isStuck reports whether the node should get no more draws, not even retries.
func (l *nodeLoad) isStuck(now time.Time) bool {
	return l.inFlight >= inFlightMin && l.isSilent(now)
}

type drawQueue struct {
	prefix string
	// waiting has *waitingDraw, oldest first.
	waiting list.List
	turn    *list.Element
}

// place is held by a draw in flight.
type place struct{ node *node }

type waitingDraw struct {
	attempts attempts
	queuedAt time.Time
	ordinal  int
	queue    *drawQueue
	// element is nil once the draw has left the queue. decided is then closed, and place is set if it is in flight.
	element *list.Element
	decided chan struct{}
	place   *place
}

// enter waits until the draw may be sent, which must end in leave. It returns nil if the draw expires or the context
// ends first.
func (w *drawWindow) enter(ctx context.Context, prefix string, attempts attempts) *place {
	admitted, draw := w.admitOrQueue(prefix, attempts)
	if admitted != nil {
		return admitted
	}
	expiry := time.NewTimer(time.Until(attempts.lastBeginsAt))
	defer expiry.Stop()
	select {
	case <-draw.decided:
		return draw.place
	case <-expiry.C:
	case <-ctx.Done():
	}
	w.mutex.Lock()
	defer w.mutex.Unlock()
	switch {
	case draw.element == nil:
		// The draw was decided meanwhile.
	case ctx.Err() != nil:
		w.endWait(draw)
	default:
		w.expire(draw)
	}
	w.admit(time.Now())
	return draw.place
}

func (w *drawWindow) admitOrQueue(prefix string, attempts attempts) (*place, *waitingDraw) {
	now := time.Now()
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if w.rotation.Len() == 0 {
		if admitted := w.takePlace(attempts, now); admitted != nil {
			return admitted, nil
		}
	}
	queue := w.queues[prefix]
	if queue == nil {
		queue = &drawQueue{prefix: prefix}
		queue.turn, w.queues[prefix] = w.rotation.PushBack(queue), queue
	}
	w.queued, w.lastQueuedAt = w.queued+1, now
	w.growth.countQueued(now, attempts.endsAt.Sub(now))
	draw := &waitingDraw{attempts: attempts, queuedAt: now, ordinal: w.queued, queue: queue, decided: make(chan struct{})}
	draw.element = queue.waiting.PushBack(draw)
	if !w.isTicking {
		w.isTicking = true
		time.AfterFunc(tickTime, w.tick)
	}
	return nil, draw
}

func (w *drawWindow) tick() {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	w.admit(time.Now())
	if w.isTicking = w.rotation.Len() > 0; w.isTicking {
		time.AfterFunc(tickTime, w.tick)
	}
}

// retry moves a draw to the node for its next attempt.
func (w *drawWindow) retry(held *place) {
	now := time.Now()
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if next := w.balancer.takeForDraw(true, now); !next.load.isStuck(now) {
		next.load.add(now)
		held.node.load.inFlight--
		held.node = next
	}
}

func (w *drawWindow) leave(held *place, failure *Error) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	now := time.Now()
	held.node.load.inFlight--
	if failure == nil || !failure.isAboutNode() {
		held.node.load.quietSince = now
	}
	if failure == nil {
		w.growth.countSuccess()
		if len(w.succeededAt) < inFlightMax {
			w.succeededAt = append(w.succeededAt, time.Time{})
		}
		w.succeededAt[w.position] = now
		w.position = (w.position + 1) % inFlightMax
	}
	w.admit(now)
}

// admit sends the oldest draw of each sequence in turn, until there is no room.
func (w *drawWindow) admit(now time.Time) {
	for w.rotation.Len() > 0 {
		queue := w.rotation.Front().Value.(*drawQueue)
		draw := queue.waiting.Front().Value.(*waitingDraw)
		if w.isTooLate(draw, now) {
			w.expire(draw)
			continue
		}
		if draw.place = w.takePlace(draw.attempts, now); draw.place == nil {
			// The sequence keeps its turn. Otherwise draws with long deadlines would take all room from those with short ones.
			return
		}
		w.rotation.MoveToBack(queue.turn)
		w.endWait(draw)
	}
}

// isTooLate reports whether a draw gives up. While calls keep arriving, it does so early, or every draw would be sent
// at its last moment. It needs time for one attempt, and under lasting overload also for a retry.
func (w *drawWindow) isTooLate(draw *waitingDraw, now time.Time) bool {
	needed := draw.attempts.endsAt.Sub(draw.attempts.lastBeginsAt)
	if w.queued-draw.ordinal >= inFlightMin && w.lastQueuedAt.Sub(draw.queuedAt) > needed {
		needed = draw.attempts.shortest
		if w.growth.isLasting(now) {
			needed = draw.attempts.withRetry
		}
	}
	return draw.attempts.endsAt.Sub(now) <= needed
}

// expire fails a draw, and those right behind it that are nearly as late. Calls that were made together expire a few
// ms apart. If a later one got through, a chronological sequence would reject the earlier ones for good.
func (w *drawWindow) expire(late *waitingDraw) {
	for element := late.element; element != nil; {
		draw := element.Value.(*waitingDraw)
		if draw != late && draw.attempts.lastBeginsAt.After(late.attempts.endsAt) {
			return
		}
		element = element.Next()
		w.endWait(draw)
	}
}

func (w *drawWindow) endWait(draw *waitingDraw) {
	queue := draw.queue
	queue.waiting.Remove(draw.element)
	if queue.waiting.Len() == 0 {
		w.rotation.Remove(queue.turn)
		delete(w.queues, queue.prefix)
	}
	draw.element = nil
	close(draw.decided)
}

// takePlace returns nil if there is no room.
func (w *drawWindow) takePlace(attempts attempts, now time.Time) *place {
	all, moving := 0, 0
	for _, node := range w.balancer.nodes {
		all += node.load.inFlight
		if !node.load.isSilent(now) {
			moving += node.load.inFlight
		}
	}
	// Draws that are stuck at a silent node don't hold up a node that works.
	if !w.hasRoom(moving, attempts, now) {
		return nil
	}
	target := w.balancer.takeForDraw(false, now)
	if target.load.isSilent(now) && !w.hasRoom(all, attempts, now) {
		return nil
	}
	target.load.add(now)
	return &place{target}
}

// hasRoom reports whether a new draw is likely to finish in time. With 300 draws in flight and a timeout of 4 s, the
// cluster must have completed at least 301 draws in the last second (a quarter of the timeout).
func (w *drawWindow) hasRoom(inFlight int, attempts attempts, now time.Time) bool {
	if inFlight < inFlightMin {
		return true
	}
	if inFlight >= len(w.succeededAt) {
		return false
	}
	since := w.succeededAt[(w.position-1-inFlight+inFlightMax)%inFlightMax]
	return now.Sub(since) < longer(attempts.timeout(), attempts.shortest)/timeoutDivisor
}

func unsentError(requestID string) *Error {
	const message = "the draw was not sent: the cluster is overloaded or unavailable, and other draws are still waiting"
	return &Error{Code: NotExecuted, Message: message, RequestID: requestID}
}
