package folio

import (
	"math/rand"
	"sync"
	"time"
)

// skipTime is how long a node that failed is skipped while others are available.
const skipTime = time.Second

// balancer spreads calls round-robin, and sends draws to the leader. A node that failed is skipped for a moment.
type balancer struct {
	nodes []*node

	// mutex also guards skipUntil of each node.
	mutex sync.Mutex
	// Draws have their own position: interleaved with other calls, they might never reach the leader.
	position, drawPosition int
	// leader is the node whose latest response to a draw said that it is the leader; nil if unknown.
	leader *node
	// leaderServesUntil is how long calls other than draws may go to the leader. Each success there extends it.
	leaderServesUntil time.Time
	closed            bool
}

func newBalancer(nodes []*node) *balancer {
	first := rand.Intn(len(nodes))
	return &balancer{nodes: nodes, position: first, drawPosition: first}
}

// take returns the node for an attempt of any call but a draw.
func (r *balancer) take(prefersLeader bool) *node {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if prefersLeader && r.leader != nil && time.Now().Before(r.leaderServesUntil) {
		return r.leader
	}
	return r.next(&r.position, time.Now(), func(*node) time.Duration { return 0 })
}

// takeForDraw needs the drawWindow's mutex. Retries ignore the known leader, because a late response from a leader that
// is shutting down could mark it as the leader again, and the retry would go back to it.
func (r *balancer) takeForDraw(isRetry bool, now time.Time) *node {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if r.leader != nil && !isRetry && !r.leader.load.isSilent(now) {
		return r.leader
	}
	// A silent node comes after the healthy ones, and a stuck one also after those that have failed.
	return r.next(&r.drawPosition, now, func(node *node) time.Duration {
		switch {
		case node.load.isStuck(now):
			return 2 * skipTime
		case node.load.isSilent(now):
			return time.Millisecond
		default:
			return 0
		}
	})
}

// next returns the next node that is neither skipped nor postponed; if all are, the one that is due first.
func (r *balancer) next(position *int, now time.Time, postponement func(*node) time.Duration) *node {
	var chosen int
	var soonest time.Duration
	for offset := range r.nodes {
		index := (*position + offset) % len(r.nodes)
		dueIn := longer(r.nodes[index].skipUntil.Sub(now), postponement(r.nodes[index]))
		if offset == 0 || dueIn < soonest {
			chosen, soonest = index, dueIn
		}
	}
	*position = (chosen + 1) % len(r.nodes)
	return r.nodes[chosen]
}

// close stops the retries of calls in flight.
func (r *balancer) close() {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.closed = true
}

func (r *balancer) isClosed() bool {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	return r.closed
}

func (r *balancer) failed(node *node) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	node.skipUntil = time.Now().Add(skipTime)
	if r.leader == node {
		r.leader = nil
	}
}

// unsuccessful notes any error, because another node may accept a key that the leader has rejected.
func (r *balancer) unsuccessful(node *node) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if r.leader == node {
		r.leaderServesUntil = time.Time{}
	}
}

func (r *balancer) succeeded(node *node, response any) {
	drawn, isDraw := response.(interface{ GetAtLeader() bool })
	r.mutex.Lock()
	defer r.mutex.Unlock()
	node.skipUntil = time.Time{}
	if isDraw && drawn.GetAtLeader() {
		r.leader = node
	} else if isDraw && r.leader == node {
		r.leader = nil
	}
	if r.leader == node {
		r.leaderServesUntil = time.Now().Add(silenceTime)
	}
}
