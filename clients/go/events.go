package folio

import (
	"context"

	"folio-numbers/folio/sequentialid"
)

// Events iterates over events. It is not safe for concurrent use:
//
//	for events.Next() {
//		fmt.Println(events.Event().FirstFullNumber)
//	}
//	err := events.Err()
type Events struct {
	stream[*sequentialid.WatchResponse, *sequentialid.Event]
	event Event
}

// Events returns past events, oldest first, and then new ones as they happen, until the context ends. If a
// node fails, it continues on another: no event is missed or repeated. The caller must call Close.
func (c *Client) Events(ctx context.Context, options EventsOptions) *Events {
	request := eventsRequest(options)
	events := &Events{}
	events.begin(ctx, c, request)
	events.ask = func(ctx context.Context, node nodeClient) (receiver[*sequentialid.WatchResponse], error) {
		return node.Watch(ctx, request)
	}
	events.read = func(response *sequentialid.WatchResponse) []*sequentialid.Event {
		request.After = response.GetNext()
		return response.GetEvents()
	}
	return events
}

// Next waits for the next event. It returns false if the context has ended or no node could be reached.
func (e *Events) Next() bool {
	event, ok := e.next()
	if ok {
		e.event = eventOf(event)
	}
	return ok
}

// Event returns the current event.
func (e *Events) Event() Event { return e.event }
