package folio

import (
	"context"

	"folio-numbers/folio/sequentialid"
)

// Events are read one by one, by one goroutine:
//
//	for events.Next() {
//		fmt.Println(events.Event().FirstFullNumber)
//	}
//	err := events.Err()
type Events struct {
	stream[*sequentialid.WatchResponse, *sequentialid.Event]
	event Event
}

// Events returns what happened to the sequences, oldest first, and then whatever happens, until the context ends. If a
// node fails, it continues on another: no event is missed or repeated. Close it.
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

// Next waits for the next event; false: there is none, since the context has ended or no node could be reached.
func (e *Events) Next() bool {
	event, there := e.next()
	if there {
		e.event = eventOf(event)
	}
	return there
}

// Event is the one that Next waited for.
func (e *Events) Event() Event { return e.event }
