package folio

import (
	"context"
	"fmt"
	"sort"
	"strings"
	"sync"
)

type attemptState int

const (
	attemptOpen attemptState = iota
	attemptCommitting
	attemptCommitted
	attemptRolledBack
)

type heldNumber struct {
	number IssuedNumber
	// Only a number that no other attempt can hold may be released. A stored id's number may be in a concurrent one.
	isReleasable bool
	// A stored id can be drawn several times.
	count int
	// position keeps the confirms and releases in the order of the draws.
	position int
}

// Draws are the draws of one attempt of one transaction. Goroutines may share one.
//
// Only Next and NextFor return an error if Folio fails. The other methods report each affected number to OnProblem,
// and finish even if their context has ended.
type Draws struct {
	transactions *Transactions
	inFlight     sync.WaitGroup
	// mutex guards the fields below. It is never held during a call to Folio.
	mutex sync.Mutex
	state attemptState
	// Documents aren't compared by their ids, because Folio accepts several spellings of one id.
	held  map[IssuedNumber]*heldNumber
	drawn int
}

// Next draws a number that belongs to this attempt: a rollback releases it.
func (d *Draws) Next(ctx context.Context, prefix string, options DrawOptions) (DrawnNumber, error) {
	return d.draw(ctx, prefix, attemptMark+newID(), options, nil)
}

// NextFor draws the number of a document with a stored id. The number stays with that document, also after a rollback.
//
// It fails with a *ReplayError if that number was drawn earlier in this transaction, is already confirmed, or has
// another date, unless accept lists that reason.
func (d *Draws) NextFor(
	ctx context.Context, prefix, documentRef string, options DrawOptions, accept ...ReplayReason,
) (DrawnNumber, error) {
	if id := strings.TrimSpace(documentRef); id == "" {
		return DrawnNumber{}, invalid("document_ref", "the document's stored id, not blank: use Next if it has none")
	} else if strings.HasPrefix(id, attemptMark) {
		return DrawnNumber{}, invalid("document_ref", fmt.Sprintf("an id that doesn't start with %q", attemptMark))
	}
	accepted, err := acceptedReasons(accept)
	if err != nil {
		return DrawnNumber{}, err
	}
	return d.draw(ctx, prefix, documentRef, options, accepted)
}

func (d *Draws) draw(
	ctx context.Context, prefix, documentRef string, options DrawOptions, accepted map[ReplayReason]bool,
) (DrawnNumber, error) {
	t, isStored := d.transactions, !strings.HasPrefix(documentRef, attemptMark)
	if err := d.beginDraw(options); err != nil {
		return DrawnNumber{}, err
	}
	defer d.inFlight.Done()
	options.DocumentRef, options.ClientID = documentRef, t.options.ClientID
	number, err := withDeadline(ctx, t, func(ctx context.Context) (DrawnNumber, error) {
		return t.client.Next(ctx, prefix, options)
	})
	replay := replay{number: number, documentRef: documentRef, accepted: accepted}
	if err == nil && isStored && number.Replayed && !accepted[ReplayConfirmed] {
		replay.isConfirmed, err = t.isConfirmed(ctx, number, documentRef)
	}
	if err != nil {
		return DrawnNumber{}, err
	}
	if err := d.hold(replay, !isStored); err != nil {
		// The application never sees this number, so no transaction can save it.
		if !isStored {
			d.changes().release(uncancelled{ctx}, []IssuedNumber{issuedNumberOf(number)})
		}
		return DrawnNumber{}, err
	}
	return number, nil
}

func (d *Draws) beginDraw(options DrawOptions) error {
	id := d.transactions.options.ClientID
	switch {
	case options.IdempotencyKey != "" || options.WithoutKey:
		return invalid("idempotency_key", "omitted in a transaction, because two attempts would share a number")
	case options.DocumentRef != "":
		return invalid("document_ref", "passed as the argument of NextFor, not as an option")
	case options.ClientID != "" && options.ClientID != id:
		return invalid("client_id", fmt.Sprintf("omitted or %q, which the settling job looks for", id))
	}
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if d.state != attemptOpen {
		return endedError()
	}
	d.inFlight.Add(1)
	return nil
}

// hold checks and adds a number under one lock, so two concurrent draws for one id can't both pass.
func (d *Draws) hold(replay replay, isReleasable bool) error {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if d.state != attemptOpen {
		return endedError()
	}
	issued := issuedNumberOf(replay.number)
	if err := replay.check(d.held[issued] != nil); err != nil {
		return err
	}
	if d.held[issued] == nil {
		d.drawn++
		d.held[issued] = &heldNumber{number: issued, isReleasable: isReleasable, position: d.drawn}
	}
	d.held[issued].count++
	return nil
}

// Discard gives up a number that won't be saved, because its savepoint was rolled back.
func (d *Draws) Discard(ctx context.Context, number DrawnNumber) error {
	held, err := d.forget(issuedNumberOf(number))
	if err == nil && held.isReleasable {
		d.giveUp(ctx, held.number)
	}
	return err
}

func (d *Draws) forget(number IssuedNumber) (*heldNumber, error) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if d.state != attemptOpen {
		return nil, endedError()
	}
	held := d.held[number]
	if held == nil {
		return nil, invalid("number", "one that this transaction drew, and hasn't discarded yet")
	}
	if held.count--; held.count == 0 {
		delete(d.held, number)
	}
	return held, nil
}

// Committing must be called before COMMIT. A COMMIT that fails may have happened, so RolledBack then releases nothing.
func (d *Draws) Committing() {
	d.move(attemptCommitting, attemptOpen)
}

// Committed confirms the numbers. Call it after the outermost transaction has committed.
func (d *Draws) Committed(ctx context.Context) {
	// This also confirms after a rollback was reported by mistake, so that a released number shows as a conflict.
	if !d.move(attemptCommitted, attemptOpen, attemptCommitting, attemptRolledBack) {
		return
	}
	d.changes().confirm(uncancelled{ctx}, d.finalNumbers(false))
}

// RolledBack releases the attempt's numbers, or leaves them to the settling job if Committing was called. It does
// nothing once the attempt has ended, so it can be deferred.
func (d *Draws) RolledBack(ctx context.Context) {
	if d.move(attemptRolledBack, attemptOpen) {
		d.giveUp(ctx, d.finalNumbers(true)...)
	} else if d.move(attemptRolledBack, attemptCommitting) {
		const text = "is left for the settling job, because its transaction may or may not have committed"
		for _, number := range d.finalNumbers(false) {
			d.transactions.report(problemOf(ProblemUnsettled, number, text, nil))
		}
	}
}

// CommitRejected releases the attempt's numbers. Call it only if the database itself answered COMMIT with a rollback.
func (d *Draws) CommitRejected(ctx context.Context) {
	if d.move(attemptRolledBack, attemptOpen, attemptCommitting) {
		d.giveUp(ctx, d.finalNumbers(true)...)
	}
}

// move changes the state if it is one of from, and reports whether it did.
func (d *Draws) move(to attemptState, from ...attemptState) bool {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	for _, state := range from {
		if d.state == state {
			d.state = to
			return true
		}
	}
	return false
}

// finalNumbers waits for the draws in flight. The attempt is no longer open, so nothing changes its numbers.
func (d *Draws) finalNumbers(onlyReleasable bool) []IssuedNumber {
	d.inFlight.Wait()
	var final []*heldNumber
	for _, held := range d.held {
		if held.isReleasable || !onlyReleasable {
			final = append(final, held)
		}
	}
	sort.Slice(final, func(one, other int) bool { return final[one].position < final[other].position })
	return each(final, func(held *heldNumber) IssuedNumber { return held.number })
}

func (d *Draws) changes() *numberChanges {
	return &numberChanges{transactions: d.transactions, report: d.transactions.report}
}

// giveUp releases numbers that the attempt didn't save. A row may have one anyway, for example after a write outside
// the transaction. If that one were reused, every later attempt would draw it and fail on the unique index.
func (d *Draws) giveUp(ctx context.Context, numbers ...IssuedNumber) {
	saved, unsaved := d.transactions.askDatabase(numbers)
	changes := d.changes()
	changes.confirm(uncancelled{ctx}, saved)
	changes.release(uncancelled{ctx}, unsaved)
}

func issuedNumberOf(number DrawnNumber) IssuedNumber {
	return IssuedNumber{Prefix: number.Prefix, FullNumber: number.FullNumber, MessageID: number.MessageID}
}

func endedError() *Error {
	const message = "the transaction of these draws has ended. Finish every draw inside its transaction"
	return &Error{Code: ValidationError, Message: message}
}
