package folio

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	"folio-numbers/folio/sequentialid"
)

// ../README.md#streams explains these rules.
const (
	// With more draws than this in flight at a node, the client is busy and they share a stream.
	unaryInFlightMax = 8
	// Draws also use a stream after this many have succeeded one after the other, without a long pause.
	drawsBeforeStream = 2
	longPause         = 10 * time.Second
	// A stream that has been quiet for this long may have been dropped by a proxy.
	idleAfter = 100 * time.Millisecond
	// If a draw on an idle stream gets no response within this time, it is resent on a new connection.
	resendAfter = 250 * time.Millisecond
	// This many draws of the largest size fit in a message that a node accepts.
	drawsPerMessageMax = 64
	drawBytesMax       = 4096
	// The client ends a stream after this time, well before the node would (45 s).
	streamLifetime = 30 * time.Second
	// If streams don't seem to work, as behind some proxies, draws use unary calls for this long.
	streamBackoff = time.Minute
)

// drawRouter decides whether a single draw at a node uses a stream or a unary call.
type drawRouter struct {
	client  nodeClient
	address string
	// headers are sent when a stream is opened.
	headers metadata.MD
	// timeoutMax is the longest that a draw can wait.
	timeoutMax time.Duration
	inFlight   atomic.Int32

	mutex         sync.Mutex
	stream        *drawStream
	backoff       streamBackoffs
	recentDraws   int
	countedAt     time.Time
	lastSuccessAt time.Time
}

// streamBackoffs say until when streams are avoided: by all draws, or only by sparse ones (the client isn't busy).
type streamBackoffs struct{ all, sparse time.Time }

// drawResult has neither a number nor a failure if the node certainly didn't read the draw.
type drawResult struct {
	number  *sequentialid.GetNextResponse
	failure *Error
}

// unaryDraw sends a draw as a unary call, on the current connection or on one that replaces it.
type unaryDraw func(reconnect bool) drawResult

// drawAttempt is one attempt of a single draw.
type drawAttempt struct {
	requestID string
	request   *sequentialid.GetNextRequest
	deadline  time.Time
	// isIdempotent is true if a key or a document makes it safe to send the request twice.
	isIdempotent bool
	// authorization is the header with the call's token.
	authorization string
}

func (d *drawRouter) draw(ctx context.Context, attempt drawAttempt, unary unaryDraw) (result drawResult) {
	began, isBusy := time.Now(), d.inFlight.Add(1) > unaryInFlightMax
	defer d.inFlight.Add(-1)
	// A stream can't carry the caller's metadata for a single draw.
	headers, _ := metadata.FromOutgoingContext(ctx)
	if len(headers) == 0 && ctx.Err() == nil && proto.Size(attempt.request) <= drawBytesMax {
		if stream := d.chooseStream(began, isBusy, attempt); stream != nil {
			if pending := stream.add(attempt, isBusy); pending != nil {
				result = d.await(ctx, pending, attempt.deadline, unary)
			}
		}
	}
	if result == (drawResult{}) {
		result = unary(false)
	}
	if result.number != nil {
		d.recordSuccess(began, time.Now())
	}
	return result
}

// await waits for a streamed draw, and resends it if a proxy may have dropped the idle stream.
func (d *drawRouter) await(ctx context.Context, pending *pendingDraw, deadline time.Time, unary unaryDraw) drawResult {
	if !pending.mayResend {
		return pending.finish(ctx, deadline)
	}
	delay := shorter(resendAfter, time.Until(deadline)/3)
	pending.wait(ctx, delay)
	if ctx.Err() != nil || !pending.seemsLost() {
		return pending.finish(ctx, deadline)
	}
	d.mutex.Lock()
	d.backoff.sparse = time.Now().Add(streamBackoff)
	d.mutex.Unlock()
	resent := unary(true)
	if resent.number != nil {
		// If the node was only slow, the stream has the original response, which isn't marked as a replay.
		if resent.number.Replayed {
			pending.wait(ctx, shorter(delay, time.Until(deadline)))
		}
		if first := pending.result(context.Canceled); resent.number.Replayed && first.number != nil {
			return first
		}
		return resent
	}
	// The resent draw failed, but the original on the stream may still have drawn a number.
	if first := pending.finish(ctx, deadline); first.number != nil || (first.failure != nil && first.failure.mayHaveDrawn()) {
		return first
	}
	return resent
}

// chooseStream returns nil if the draw should be a unary call.
func (d *drawRouter) chooseStream(now time.Time, isBusy bool, attempt drawAttempt) *drawStream {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	isSteady := d.recentDraws >= drawsBeforeStream && now.Sub(d.lastSuccessAt) <= longPause && now.After(d.backoff.sparse)
	if !(isBusy || (isSteady && attempt.isIdempotent)) || now.Before(d.backoff.all) {
		return nil
	}
	if d.stream != nil && !attempt.isIdempotent && d.stream.isIdle(now) {
		// A draw that isn't idempotent can't be resent if a proxy has dropped the idle stream, so start a new stream.
		d.stream.expiry.Reset(0)
		d.stream = nil
	}
	if d.stream == nil || now.After(d.stream.endsAt) {
		d.stream = openDrawStream(d, now.Add(streamLifetime), attempt.authorization)
	}
	if d.stream.authorization != attempt.authorization {
		// A stream carries only the draws of its own token. Replacing it for each other token would cost more than it saves.
		return nil
	}
	return d.stream
}

func (d *drawRouter) recordSuccess(began, now time.Time) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if now.Sub(d.lastSuccessAt) > longPause {
		d.recentDraws = 0
	}
	// Concurrent draws count as one towards drawsBeforeStream, because one burst doesn't show that more will follow.
	if d.recentDraws < drawsBeforeStream && !began.Before(d.countedAt) {
		d.recentDraws, d.countedAt = d.recentDraws+1, now
	}
	d.lastSuccessAt = now
}

func (d *drawRouter) hasSucceededSince(moment time.Time) bool {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	return d.lastSuccessAt.After(moment)
}

func (d *drawRouter) avoidStreams() {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	d.backoff.all = time.Now().Add(streamBackoff)
}

func (d *drawRouter) forget(stream *drawStream) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if d.stream == stream {
		d.stream = nil
	}
}
