package folio

import (
	"context"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	"folio-numbers/folio/sequentialid"
)

// call says how a request may be retried.
type call struct {
	repeatability repeatability
	// key is the idempotency key in the request of a draw; nil for other calls.
	key *string
	// inLane: the client generates that key.
	inLane bool
	// began is when the call asked for its token, which counts towards its deadline.
	began time.Time
	// lanes are those of the token's subject; nil unless inLane.
	lanes *lanes
	// requestID is for the error of a draw that is never sent.
	requestID string
	// prefix is a draw's sequence, and place its place in the drawWindow.
	prefix string
	place  *place
	// prefersLeader: the first attempt goes to the leader, although the call is no draw.
	prefersLeader bool
}

// rpc is a unary method of the generated client.
type rpc[Request, Response any] func(
	nodeClient, context.Context, Request, ...grpc.CallOption,
) (Response, error)

// run tries the nodes in turn until a call succeeds, fails permanently, or reaches its limits.
func run[Request proto.Message, Response, Record any](
	ctx context.Context, c *Client, call call, request Request, rpc rpc[Request, Response], record func(Response) Record,
) (Record, error) {
	var nothing Record
	requestID := requestIDOf(ctx)
	headers, fault := headersOf(requestID, c.apiKey)
	if fault == nil {
		fault = requireUnicode(request)
	}
	if fault != nil {
		return nothing, fault
	}
	call.began, call.requestID = time.Now(), requestID
	call.prefersLeader = prefersLeader(request)
	authorization, fault := c.authorization(ctx)
	if fault != nil {
		return nothing, fault
	}
	if call.inLane {
		call.lanes = c.lanes.of(authorization)
	}
	if named, ok := any(request).(interface{ GetPrefix() string }); ok {
		call.prefix = named.GetPrefix()
	}
	single, _ := any(request).(*sequentialid.GetNextRequest)
	response, err := withFailover(ctx, c, call, func(node *connection, timeout time.Duration) (Response, *Error) {
		deadline := time.Now().Add(timeout)
		unary := func(node *connection) (Response, *Error) {
			ctx := withAuthorization(metadata.AppendToOutgoingContext(ctx, headers...), authorization)
			return attempt(ctx, node, deadline, request, rpc, requestID)
		}
		if single == nil || node.draws == nil || c.balancer.isClosed() {
			return unary(node)
		}
		draw := drawAttempt{requestID, single, deadline, call.repeatability == keyed, authorization}
		result := node.draws.draw(ctx, draw, func(reconnect bool) drawResult {
			used := node
			if reconnect {
				used = c.connections.reconnect(node)
				defer c.connections.release(used, time.Now(), time.Until(deadline))
			}
			number, failure := unary(used)
			return drawResult{any(number).(*sequentialid.GetNextResponse), failure}
		})
		return any(result.number).(Response), result.failure
	})
	if err != nil {
		return nothing, err
	}
	return record(response), nil
}

// withFailover makes a call with all its attempts, in a lane if it needs one.
func withFailover[Response any](
	ctx context.Context, c *Client, call call, attempt func(*connection, time.Duration) (Response, *Error),
) (Response, error) {
	attempts := newAttempts(c.retry, c.timeFor(ctx, call.began), call.repeatability, len(c.balancer.nodes))
	var response Response
	var failure *Error
	if call.key != nil {
		if call.place = c.window.enter(ctx, call.prefix, attempts); call.place == nil {
			return response, unsentError(call.requestID).because(ctx.Err())
		}
		// Deferred, because a caller's interceptor may panic, and its program may recover.
		defer func() { c.window.leave(call.place, failure) }()
	}
	var used lane
	if call.inLane {
		used = call.lanes.take()
		*call.key = used.newKey()
	}
	response, failure = tryNodes(ctx, c, call, attempts, attempt)
	if call.inLane {
		if failure != nil && failure.isLateTurn() {
			// The cluster rejected the lane's key, and no attempt drew a number. Retry once with a new lane.
			used = call.lanes.renew()
			*call.key = used.newKey()
			response, failure = tryNodes(ctx, c, call, attempts, attempt)
		}
		call.lanes.release(used, failure)
	}
	if failure != nil {
		return response, failure.because(ctx.Err()).withAdvice(call)
	}
	return response, nil
}

// tryNodes attempts a call at one node after the other.
func tryNodes[Response any](
	ctx context.Context, c *Client, call call, attempts attempts, attempt func(*connection, time.Duration) (Response, *Error),
) (Response, *Error) {
	for {
		node := c.nodeFor(call, attempts.count > 0)
		used, began, timeout := c.connections.acquire(node.address), time.Now(), attempts.timeout()
		response, failure := attempt(used, timeout)
		c.connections.release(used, began, timeout)
		if failure == nil || !failure.unreached {
			c.hasReachedNode.Store(true)
		}
		if failure == nil {
			c.balancer.succeeded(node, response)
			return response, nil
		}
		c.balancer.unsuccessful(node)
		if failure.isLateTurn() {
			return response, attempts.outcome(failure)
		}
		if ctx.Err() == nil && failure.isAboutNode() {
			c.balancer.failed(node)
		}
		pause, again := attempts.after(failure, c.hasReachedNode.Load())
		if again && !c.balancer.isClosed() && wait(ctx, pause) {
			continue
		}
		if !attempts.reachedNode && !c.balancer.isClosed() {
			return response, failure.explained(c.connections.options, c.hasReachedNode.Load())
		}
		return response, attempts.outcome(failure)
	}
}

func (c *Client) nodeFor(call call, isRetry bool) *node {
	if call.place == nil {
		return c.balancer.take(call.prefersLeader && !isRetry)
	}
	if isRetry {
		c.window.retry(call.place)
	}
	return call.place.node
}

// timeFor returns what is left of the client's timeout, or the context's if that is shorter.
func (c *Client) timeFor(ctx context.Context, began time.Time) time.Duration {
	left := c.deadline - time.Since(began)
	if end, limited := ctx.Deadline(); limited {
		return shorter(left, time.Until(end))
	}
	return left
}

func attempt[Request, Response any](
	ctx context.Context, node *connection, deadline time.Time, request Request, rpc rpc[Request, Response], requestID string,
) (Response, *Error) {
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	ctx, noted := withDeparture(ctx)
	response, err := rpc(node.client, ctx, request)
	if err != nil {
		return response, failureOf(err, noted.headers.Load(), node.address, requestID)
	}
	return response, nil
}

// wait returns false if the context ends first.
func wait(ctx context.Context, pause time.Duration) bool {
	timer := time.NewTimer(pause)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-timer.C:
		return ctx.Err() == nil
	}
}
