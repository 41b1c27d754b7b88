package folio

import (
	"context"
	"io"
	"runtime"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"folio-numbers/folio/sequentialid"
)

// drawStream is one StreamNext.
type drawStream struct {
	draws  *draws
	endsAt time.Time
	// wake signals the sender that there are unsent draws.
	wake chan struct{}

	mutex  sync.Mutex
	unsent []*sequentialid.StreamedDraw
	// waiting has a channel for each request id, which is closed if no answer comes. A caller that gave up stays in it, so
	// that a late answer reaches no other draw. nil: the stream has ended, as err says.
	waiting    map[string]chan *sequentialid.StreamedAnswer
	err        error
	answeredAt time.Time
}

func openDrawStream(draws *draws, endsAt time.Time) *drawStream {
	stream := &drawStream{
		draws:   draws,
		endsAt:  endsAt,
		wake:    make(chan struct{}, 1),
		waiting: map[string]chan *sequentialid.StreamedAnswer{},
	}
	go stream.run()
	return stream
}

// draw returns neither a number nor a failure if the node certainly did not look at the draw.
func (s *drawStream) draw(
	ctx context.Context, requestID string, request *sequentialid.GetNextRequest, timeout time.Duration,
) (*sequentialid.GetNextResponse, *Error) {
	began := time.Now()
	draw := &sequentialid.StreamedDraw{RequestId: requestID, Request: request, TimeoutMs: timeout.Milliseconds()}
	answered := s.add(draw)
	if answered == nil {
		return nil, nil
	}
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	ended := context.DeadlineExceeded
	select {
	case answer, there := <-answered:
		switch {
		case there && answer.Number != nil:
			return answer.Number, nil
		case there:
			return nil, s.refusal(answer)
		// A node responds to every draw that it has read before it ends a stream with OK.
		case s.withdraw(draw) || s.err == io.EOF || status.Code(s.err) == codes.Unimplemented:
			return nil, nil
		default:
			return nil, failureOf(streamError(s.err), true, s.draws.address, requestID)
		}
	case <-ctx.Done():
		ended = ctx.Err()
	case <-timer.C:
	}
	if ended == context.DeadlineExceeded && !s.hasAnsweredSince(began) {
		s.draws.avoidStreams()
	}
	return nil, failureOf(status.FromContextError(ended).Err(), !s.withdraw(draw), s.draws.address, requestID)
}

// add returns nil where the stream has ended, or another draw has the same id: callers may choose it.
func (s *drawStream) add(draw *sequentialid.StreamedDraw) chan *sequentialid.StreamedAnswer {
	// Buffered, since the caller may have given up by then.
	answered := make(chan *sequentialid.StreamedAnswer, 1)
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if _, taken := s.waiting[draw.RequestId]; taken || s.waiting == nil {
		return nil
	}
	s.waiting[draw.RequestId] = answered
	s.unsent = append(s.unsent, draw)
	s.wakeSender()
	return answered
}

func (s *drawStream) wakeSender() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// withdraw is true if the draw was not sent; then it never will be.
func (s *drawStream) withdraw(draw *sequentialid.StreamedDraw) bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	for index, unsent := range s.unsent {
		if unsent == draw {
			s.unsent = append(s.unsent[:index], s.unsent[index+1:]...)
			delete(s.waiting, draw.RequestId)
			return true
		}
	}
	return false
}

func (s *drawStream) hasAnsweredSince(moment time.Time) bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.answeredAt.After(moment)
}

// run opens the stream and hands out its answers until it ends.
func (s *drawStream) run() {
	ctx := metadata.NewOutgoingContext(context.Background(), s.draws.headers)
	// By then all of its draws have timed out.
	ctx, cancel := context.WithDeadline(ctx, s.endsAt.Add(s.draws.patience))
	defer cancel()
	stream, err := s.draws.client.StreamNext(ctx)
	if err != nil {
		// A node that is down says nothing about streams, and may come back as the leader.
		s.end(err)
		return
	}
	go s.send(stream)
	for err == nil {
		var response *sequentialid.StreamNextResponse
		if response, err = stream.Recv(); err == nil {
			s.answer(response.Answers)
		}
	}
	if !s.hasAnsweredSince(time.Time{}) {
		s.draws.avoidStreams()
	}
	s.end(err)
}

func (s *drawStream) send(stream sequentialid.SequentialIDService_StreamNextClient) {
	life := time.NewTimer(time.Until(s.endsAt))
	defer life.Stop()
	ended := stream.Context().Done()
	for {
		select {
		case <-s.wake:
			if draws := s.gather(); len(draws) > 0 && stream.Send(&sequentialid.StreamNextRequest{Draws: draws}) != nil {
				// The receiver hears why.
				return
			}
		case <-life.C:
			_ = stream.CloseSend()
			return
		case <-ended:
			return
		}
	}
}

// gather takes the draws of the next message.
func (s *drawStream) gather() []*sequentialid.StreamedDraw {
	if s.draws.inFlight.Load() > 1 {
		// Callers that were answered together ask again together.
		runtime.Gosched()
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	count := len(s.unsent)
	if count > drawsPerMessageMax {
		count = drawsPerMessageMax
		s.wakeSender()
	}
	gathered := s.unsent[:count]
	s.unsent = s.unsent[count:]
	return gathered
}

func (s *drawStream) answer(answers []*sequentialid.StreamedAnswer) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.answeredAt = time.Now()
	for _, answer := range answers {
		if answered, expected := s.waiting[answer.RequestId]; expected {
			delete(s.waiting, answer.RequestId)
			answered <- answer
		}
	}
}

func (s *drawStream) end(err error) {
	s.draws.forget(s)
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.err = err
	for _, answered := range s.waiting {
		close(answered)
	}
	s.waiting = nil
}

// refusal is what a unary call would have failed with.
func (s *drawStream) refusal(answer *sequentialid.StreamedAnswer) *Error {
	failure := answer.GetFailure()
	if !known[Code(failure.GetCode())] {
		message := s.draws.address + ": an answer that says nothing"
		return &Error{Code: OutcomeUnknown, Message: message, RequestID: answer.RequestId}
	}
	return &Error{
		Code:       Code(failure.Code),
		Message:    failure.Message,
		Field:      failure.Field,
		RequestID:  answer.RequestId,
		RetryAfter: time.Duration(failure.RetryAfterSeconds) * time.Second,
	}
}

// streamError: how a stream ends says nothing of each draw on it, unless Folio says it.
func streamError(err error) error {
	ended := status.Convert(err)
	if len(ended.Proto().GetDetails()) > 0 {
		return err
	}
	return status.Error(codes.Unknown, ended.Message())
}
