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

const (
	// callsMax: with more draws than this in flight at a node, they share a stream. A unary call costs more than the draw.
	callsMax = 8
	// Draws also share a stream after this many unary calls without a pause.
	callsInARowMax = 64
	drawPause      = 100 * time.Millisecond
	// This many draws of the largest size fit in a message that a node accepts.
	drawsPerMessageMax = 64
	drawBytesMax       = 4096
	// streamLife: nodes end streams after 45 s.
	streamLife = 30 * time.Second
	// streamsAvoided: if streams don't seem to work (an older node, a proxy), draws use unary calls for this long.
	streamsAvoided = time.Minute
)

// draws decides which single draws at a node share a stream.
type draws struct {
	client  nodeClient
	address string
	// headers are sent when a stream is opened.
	headers metadata.MD
	// patience is the longest that a draw can wait.
	patience time.Duration
	inFlight atomic.Int32

	mutex        sync.Mutex
	stream       *drawStream
	avoidedUntil time.Time
	callsInARow  int
	lastDrawAt   time.Time
}

// streamed returns neither a number nor a failure if the draw has to be its own call.
func (d *draws) streamed(
	ctx context.Context, requestID string, request *sequentialid.GetNextRequest, timeout time.Duration,
) (*sequentialid.GetNextResponse, *Error) {
	// What callers add to the headers of a draw travels with that draw only.
	headers, _ := metadata.FromOutgoingContext(ctx)
	if len(headers) > 0 || ctx.Err() != nil || proto.Size(request) > drawBytesMax {
		return nil, nil
	}
	stream := d.chooseStream(time.Now())
	if stream == nil {
		return nil, nil
	}
	return stream.draw(ctx, requestID, request, timeout)
}

// chooseStream returns nil while the client is not busy, or streams are avoided.
func (d *draws) chooseStream(now time.Time) *drawStream {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if now.Sub(d.lastDrawAt) > drawPause {
		d.callsInARow = 0
	}
	d.lastDrawAt = now
	if d.inFlight.Load() <= callsMax && d.callsInARow < callsInARowMax {
		d.callsInARow++
		return nil
	}
	if now.Before(d.avoidedUntil) {
		return nil
	}
	if d.stream == nil || now.After(d.stream.endsAt) {
		d.stream = openDrawStream(d, now.Add(streamLife))
	}
	return d.stream
}

func (d *draws) avoidStreams() {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	d.avoidedUntil = time.Now().Add(streamsAvoided)
}

func (d *draws) forget(stream *drawStream) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if d.stream == stream {
		d.stream = nil
	}
}
