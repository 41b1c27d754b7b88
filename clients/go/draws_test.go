package folio

import (
	"context"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"folio-numbers/folio/sequentialid"
)

// busyNode has so many draws under way that the next ones share a stream, whose other end is the test.
type busyNode struct {
	nodeClient
	sent    chan *sequentialid.StreamedDraw
	answers chan *sequentialid.StreamedAnswer
}

type fakeStream struct {
	sequentialid.SequentialIDService_StreamNextClient
	node *busyNode
	ctx  context.Context
}

func newBusyNode() (*busyNode, *draws) {
	node := &busyNode{sent: make(chan *sequentialid.StreamedDraw), answers: make(chan *sequentialid.StreamedAnswer)}
	draws := &draws{client: node, headers: metadata.MD{}, patience: time.Minute}
	draws.inFlight.Store(callsMax + 1)
	return node, draws
}

func (n *busyNode) StreamNext(
	ctx context.Context, _ ...grpc.CallOption,
) (sequentialid.SequentialIDService_StreamNextClient, error) {
	return &fakeStream{node: n, ctx: ctx}, nil
}

func (s *fakeStream) Context() context.Context { return s.ctx }

func (s *fakeStream) Send(request *sequentialid.StreamNextRequest) error {
	for _, draw := range request.Draws {
		s.node.sent <- draw
	}
	return nil
}

func (s *fakeStream) Recv() (*sequentialid.StreamNextResponse, error) {
	return &sequentialid.StreamNextResponse{Answers: []*sequentialid.StreamedAnswer{<-s.node.answers}}, nil
}

func (n *busyNode) answer(requestID, fullNumber string) {
	number := &sequentialid.GetNextResponse{FullNumber: fullNumber}
	n.answers <- &sequentialid.StreamedAnswer{RequestId: requestID, Number: number}
}

// drawing returns the number, or why there is none.
func drawing(ctx context.Context, draws *draws, requestID string) <-chan string {
	drawn := make(chan string, 1)
	go func() {
		number, failure := draws.streamed(ctx, requestID, &sequentialid.GetNextRequest{Prefix: "SG"}, time.Minute)
		if failure != nil {
			drawn <- string(failure.Code)
			return
		}
		drawn <- firstText(number.GetFullNumber(), "alone")
	}()
	return drawn
}

func requireDrawn(t *testing.T, drawn <-chan string, expected string) {
	t.Helper()
	if actual := <-drawn; actual != expected {
		t.Errorf("%s, not %s", actual, expected)
	}
}

func TestALateAnswerIsNobodyElses(t *testing.T) {
	node, draws := newBusyNode()
	ctx, cancel := context.WithCancel(context.Background())
	gone := drawing(ctx, draws, "same")
	<-node.sent
	cancel()
	requireDrawn(t, gone, string(OutcomeUnknown))
	requireDrawn(t, drawing(context.Background(), draws, "same"), "alone")
	other := drawing(context.Background(), draws, "other")
	<-node.sent
	node.answer("same", "SG000001")
	node.answer("other", "SG000002")
	requireDrawn(t, other, "SG000002")
}

func TestHeadersOfACallerTravelWithItsDrawOnly(t *testing.T) {
	_, draws := newBusyNode()
	drawn := drawing(metadata.AppendToOutgoingContext(context.Background(), "traceparent", "00-1-2-01"), draws, "traced")
	requireDrawn(t, drawn, "alone")
}

func TestADrawThatTimedOutUnsentIsNeverSent(t *testing.T) {
	_, draws := newBusyNode()
	// It has no sender, like a stream whose node reads nothing.
	stream := &drawStream{draws: draws, waiting: map[string]chan *sequentialid.StreamedAnswer{}}
	_, failure := stream.draw(context.Background(), "late", &sequentialid.GetNextRequest{}, time.Millisecond)
	if left := stream.gather(); failure.Code != NotExecuted || len(left) > 0 {
		t.Errorf("%v, with %d draws left to send", failure, len(left))
	}
}

func TestALoneCallerUsesTheStreamUntilItPauses(t *testing.T) {
	_, draws := newBusyNode()
	draws.inFlight.Store(1)
	now := time.Now()
	for count := 1; count <= 2*callsInARowMax; count++ {
		if streamed := draws.chooseStream(now) != nil; streamed != (count > callsInARowMax) {
			t.Fatalf("draw %d: streamed is %v", count, streamed)
		}
	}
	if draws.chooseStream(now.Add(2*drawPause)) != nil {
		t.Error("a draw after a pause was streamed")
	}
}
