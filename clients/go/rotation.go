package folio

import (
	"math/rand"
	"sync"
	"time"
)

// restTime is how long a node that failed is passed over while others are at hand.
const restTime = time.Second

// rotation spreads calls over the nodes in turn, and sends draws to the leader; a node that failed rests for a moment.
type rotation struct {
	nodes []*node

	// mutex also guards restingUntil of each node.
	mutex sync.Mutex
	// Draws go round separately: between other calls they might never reach the leader.
	position, drawPosition int
	// leader according to its latest answer to a draw; nil if unknown.
	leader *node
	closed bool
}

func newRotation(nodes []*node) *rotation {
	first := rand.Intn(len(nodes))
	return &rotation{nodes: nodes, position: first, drawPosition: first}
}

// take gives the node for an attempt. Retries go round: late answers of a leader that is stopping must not pull them back.
func (r *rotation) take(call call, failures int) *node {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	switch {
	case call.key == nil:
		return r.next(&r.position)
	case r.leader != nil && failures == 0:
		return r.leader
	default:
		return r.next(&r.drawPosition)
	}
}

// next gives the next node that is not resting; if all are, the one that has rested longest.
func (r *rotation) next(position *int) *node {
	now := time.Now()
	chosen := *position
	for offset := range r.nodes {
		index := (*position + offset) % len(r.nodes)
		if !r.nodes[index].restingUntil.After(now) {
			chosen = index
			break
		}
		if r.nodes[index].restingUntil.Before(r.nodes[chosen].restingUntil) {
			chosen = index
		}
	}
	*position = (chosen + 1) % len(r.nodes)
	return r.nodes[chosen]
}

// close: calls under way end, and are not repeated.
func (r *rotation) close() {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.closed = true
}

func (r *rotation) isClosed() bool {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	return r.closed
}

func (r *rotation) failed(node *node) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	node.restingUntil = time.Now().Add(restTime)
	if r.leader == node {
		r.leader = nil
	}
}

func (r *rotation) succeeded(node *node, response any) {
	drawn, isDraw := response.(interface{ GetAtLeader() bool })
	r.mutex.Lock()
	defer r.mutex.Unlock()
	node.restingUntil = time.Time{}
	if isDraw && drawn.GetAtLeader() {
		r.leader = node
	} else if isDraw && r.leader == node {
		r.leader = nil
	}
}
