package folio

import (
	"context"
	"errors"
	"io"
	"runtime"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"folio-numbers/folio/sequentialid"
)

// allAnswered is the trailer with which a node ends a stream with OK, once it has responded to every draw that it has
// read. The status alone doesn't prove that, because a proxy may have made it up.
const allAnswered = "x-all-answered"

// drawStream is one StreamNext call.
type drawStream struct {
	router *drawRouter
	endsAt time.Time
	// authorization is the header with the token of all its draws.
	authorization string
	// expiry tells the sender to end the stream.
	expiry *time.Timer
	// wake signals the sender that there are unsent draws.
	wake chan struct{}

	mutex  sync.Mutex
	unsent []*sequentialid.StreamedDraw
	// waiting has the draws by request id. Abandoned draws stay in it, so that a late response can't reach another draw.
	// It is nil once the stream has ended, and err says why.
	waiting     map[string]*pendingDraw
	err         error
	respondedAt time.Time
	// leftUnread is true if the stream's end proves that no waiting draw was read.
	leftUnread bool
	// wasIdle is true from the first draw after a quiet period until the next response.
	wasIdle bool
}

// pendingDraw is a draw that was added to a stream.
type pendingDraw struct {
	stream  *drawStream
	draw    *sequentialid.StreamedDraw
	addedAt time.Time
	// mayResend is false for the draws of a busy stream: no proxy drops it as idle, and copies would add to the load.
	mayResend bool
	// done is closed when the response arrives, or the stream ends without one.
	done     chan struct{}
	response *sequentialid.StreamedAnswer
}

func openDrawStream(router *drawRouter, endsAt time.Time, authorization string) *drawStream {
	stream := &drawStream{router: router, endsAt: endsAt, wake: make(chan struct{}, 1), waiting: map[string]*pendingDraw{}}
	stream.authorization = authorization
	stream.expiry = time.NewTimer(time.Until(endsAt))
	go stream.run()
	return stream
}

// add queues a draw. It returns nil if the stream has ended, or another draw has the same id, which callers may choose.
func (s *drawStream) add(attempt drawAttempt, isBusy bool) *pendingDraw {
	now, requestID := time.Now(), attempt.requestID
	// A timeout of 0 would mean none.
	timeout := longer(attempt.deadline.Sub(now), time.Millisecond)
	draw := &sequentialid.StreamedDraw{RequestId: requestID, Request: attempt.request, TimeoutMs: timeout.Milliseconds()}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if _, taken := s.waiting[requestID]; taken || s.waiting == nil {
		return nil
	}
	if len(s.waiting) == 0 && now.Sub(s.respondedAt) > idleAfter {
		s.wasIdle = !isBusy || !s.respondedAt.IsZero()
	}
	mayResend := attempt.isIdempotent && (!isBusy || s.wasIdle)
	pending := &pendingDraw{stream: s, draw: draw, addedAt: now, mayResend: mayResend, done: make(chan struct{})}
	s.waiting[requestID] = pending
	s.unsent = append(s.unsent, draw)
	s.wakeSender()
	return pending
}

// isIdle reports whether the stream has been quiet for so long that a proxy may have dropped it.
func (s *drawStream) isIdle(now time.Time) bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.wasIdle || (len(s.waiting) == 0 && !s.respondedAt.IsZero() && now.Sub(s.respondedAt) > idleAfter)
}

// wait returns when the draw is done, the timeout has passed, or the context ends.
func (p *pendingDraw) wait(ctx context.Context, timeout time.Duration) {
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case <-p.done:
	case <-ctx.Done():
	case <-timer.C:
	}
}

func (p *pendingDraw) isDone() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// seemsLost reports whether the stream broke, or has been silent since the draw was added.
func (p *pendingDraw) seemsLost() bool {
	if !p.isDone() {
		return !p.stream.hasRespondedSince(p.addedAt)
	}
	if p.response != nil {
		return false
	}
	failure := p.endFailure()
	return failure != nil && failure.mayHaveDrawn()
}

// finish waits for the result until the deadline.
func (p *pendingDraw) finish(ctx context.Context, deadline time.Time) drawResult {
	if !p.isDone() {
		p.wait(ctx, time.Until(deadline))
	}
	if ctx.Err() == context.Canceled {
		return p.result(context.Canceled)
	}
	// A silent stream only shows that streams don't work if other draws have succeeded meanwhile. Otherwise the node
	// itself may be stalled, and switching to unary calls would add to its load.
	if !p.isDone() && !p.stream.hasRespondedSince(p.addedAt) && p.stream.router.hasSucceededSince(p.addedAt) {
		p.stream.router.avoidStreams()
	}
	return p.result(context.DeadlineExceeded)
}

// result doesn't wait: it abandons a draw that isn't done, for the given reason.
func (p *pendingDraw) result(reason error) drawResult {
	s := p.stream
	switch {
	case !p.isDone():
		isSent := !s.withdraw(p.draw)
		return drawResult{failure: failureOf(status.FromContextError(reason).Err(), isSent, s.router.address, p.draw.RequestId)}
	case p.response == nil:
		return drawResult{failure: p.endFailure()}
	case p.response.Number == nil:
		return drawResult{failure: s.rejection(p.response)}
	default:
		return drawResult{number: p.response.Number}
	}
}

// endFailure is the error of a draw whose stream ended first, or nil if the node certainly didn't read it.
func (p *pendingDraw) endFailure() *Error {
	s := p.stream
	if s.isUnsent(p.draw) || s.leftUnread {
		return nil
	}
	return failureOf(streamError(s.err), true, s.router.address, p.draw.RequestId)
}

func (s *drawStream) wakeSender() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// withdraw removes a draw from the queue. It returns false if the draw was already sent.
func (s *drawStream) withdraw(draw *sequentialid.StreamedDraw) bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	index := s.unsentIndex(draw)
	if index >= 0 {
		s.unsent = append(s.unsent[:index], s.unsent[index+1:]...)
		delete(s.waiting, draw.RequestId)
	}
	return index >= 0
}

func (s *drawStream) isUnsent(draw *sequentialid.StreamedDraw) bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.unsentIndex(draw) >= 0
}

func (s *drawStream) unsentIndex(draw *sequentialid.StreamedDraw) int {
	for index, unsent := range s.unsent {
		if unsent == draw {
			return index
		}
	}
	return -1
}

func (s *drawStream) hasRespondedSince(moment time.Time) bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.respondedAt.After(moment)
}

// run opens the stream and delivers its responses until it ends.
func (s *drawStream) run() {
	ctx := withAuthorization(metadata.NewOutgoingContext(context.Background(), s.router.headers), s.authorization)
	// By this deadline, every draw that was added before endsAt has timed out.
	ctx, cancel := context.WithDeadline(ctx, s.endsAt.Add(s.router.timeoutMax))
	defer cancel()
	stream, err := s.router.client.StreamNext(ctx)
	if err != nil {
		// Failing to reach the node doesn't show that it lacks support for streams, so don't call avoidStreams.
		s.end(err, false)
		return
	}
	go s.send(stream)
	for err == nil {
		var response *sequentialid.StreamNextResponse
		if response, err = stream.Recv(); err == nil {
			s.deliver(response.Answers)
		}
	}
	hasResponded := s.hasRespondedSince(time.Time{})
	if !hasResponded {
		s.router.avoidStreams()
	}
	if err == io.EOF {
		s.end(errors.New("the stream ended without a response"), len(stream.Trailer().Get(allAnswered)) > 0)
		return
	}
	// gRPC also reports a response that it can't decompress as Unimplemented.
	isRejected := status.Code(err) == codes.Unimplemented && !strings.Contains(err.Error(), "Decompressor")
	s.end(err, isRejected && !hasResponded)
}

func (s *drawStream) send(stream sequentialid.SequentialIDService_StreamNextClient) {
	ended := stream.Context().Done()
	for {
		select {
		case <-s.wake:
			if draws := s.nextBatch(); len(draws) > 0 && stream.Send(&sequentialid.StreamNextRequest{Draws: draws}) != nil {
				// Recv returns the error.
				return
			}
		case <-s.expiry.C:
			_ = stream.CloseSend()
			return
		case <-ended:
			return
		}
	}
}

// nextBatch dequeues the draws for the next message.
func (s *drawStream) nextBatch() []*sequentialid.StreamedDraw {
	if s.router.inFlight.Load() > 1 {
		// Callers that got their responses together are about to draw again: let them join this message.
		runtime.Gosched()
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.waiting == nil {
		// The stream has ended, and these draws count as unsent.
		return nil
	}
	count := len(s.unsent)
	if count > drawsPerMessageMax {
		count = drawsPerMessageMax
		s.wakeSender()
	}
	batch := s.unsent[:count]
	s.unsent = s.unsent[count:]
	return batch
}

func (s *drawStream) deliver(responses []*sequentialid.StreamedAnswer) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.respondedAt, s.wasIdle = time.Now(), false
	for _, response := range responses {
		if pending, expected := s.waiting[response.RequestId]; expected {
			delete(s.waiting, response.RequestId)
			pending.response = response
			close(pending.done)
		}
	}
}

func (s *drawStream) end(err error, leftUnread bool) {
	s.router.forget(s)
	s.expiry.Stop()
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.err, s.leftUnread = err, leftUnread
	for _, pending := range s.waiting {
		close(pending.done)
	}
	s.waiting = nil
}

// rejection is the error that a unary call would have returned.
func (s *drawStream) rejection(response *sequentialid.StreamedAnswer) *Error {
	failure := response.GetFailure()
	if !known[Code(failure.GetCode())] {
		message := s.router.address + ": the response has neither a number nor a known error code"
		return &Error{Code: OutcomeUnknown, Message: message, RequestID: response.RequestId}
	}
	return &Error{
		Code:       Code(failure.Code),
		Message:    failure.Message,
		Field:      failure.Field,
		RequestID:  response.RequestId,
		RetryAfter: time.Duration(failure.RetryAfterSeconds) * time.Second,
	}
}

// streamError discards a stream's status code, which says nothing about its draws unless it has Folio's error details.
func streamError(err error) error {
	ended := status.Convert(err)
	if len(ended.Proto().GetDetails()) > 0 {
		return err
	}
	return status.Error(codes.Unknown, ended.Message())
}
