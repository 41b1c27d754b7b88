package folio

import (
	"context"
	"errors"
)

// numberChanges confirms, releases and voids numbers, and reports each failure instead of returning it. After an outage
// it makes no more calls, so a cluster that is down costs one deadline, not one for each number.
type numberChanges struct {
	transactions *Transactions
	report       func(NumberProblem)
	outage       *Error
}

// confirm returns the numbers that are now confirmed.
func (c *numberChanges) confirm(ctx context.Context, numbers []IssuedNumber) map[IssuedNumber]bool {
	client, id := c.transactions.client, c.transactions.options.ClientID
	confirmed := map[IssuedNumber]bool{}
	for len(numbers) > 0 {
		batch := numbers
		if len(batch) > numbersPerCall {
			batch = batch[:numbersPerCall]
		}
		numbers = numbers[len(batch):]
		batchFailure := tryChange(ctx, c, func(ctx context.Context) ([]SettledNumbers, error) {
			return client.ConfirmBatch(ctx, batch, ConfirmBatchOptions{ClientID: id})
		})
		for _, number := range batch {
			failure := batchFailure
			if failure != nil {
				// The list's error doesn't give each number's cause.
				failure = tryChange(ctx, c, func(ctx context.Context) (SettledNumbers, error) {
					return client.Confirm(ctx, nameOf(number), ConfirmOptions{ClientID: id})
				})
			}
			if confirmed[number] = failure == nil; failure != nil {
				c.reportFailure(number, "is saved, but couldn't be confirmed", failure)
			}
		}
	}
	return confirmed
}

func (c *numberChanges) release(ctx context.Context, numbers []IssuedNumber) {
	options := ReleaseOptions{ClientID: c.transactions.options.ClientID, Reason: "the transaction was rolled back"}
	for _, number := range numbers {
		failure := tryChange(ctx, c, func(ctx context.Context) (SettledNumbers, error) {
			return c.transactions.client.Release(ctx, nameOf(number), options)
		})
		// If the number belongs to another draw, it was released: by the first try of a call that had to be retried.
		if failure != nil && !(failure.isRejection() && failure.Field == "message_id") {
			c.reportFailure(number, "was rolled back, but couldn't be released", failure)
		}
	}
}

// void reports whether the number is now void.
func (c *numberChanges) void(ctx context.Context, number IssuedNumber) bool {
	options := VoidOptions{ClientID: c.transactions.options.ClientID, Reason: "no transaction saved the number"}
	failure := tryChange(ctx, c, func(ctx context.Context) (SettledNumbers, error) {
		return c.transactions.client.Void(ctx, nameOf(number), options)
	})
	if failure != nil {
		c.reportFailure(number, "is abandoned, but couldn't be voided", failure)
	}
	return failure == nil
}

// tryChange returns why the call failed, or nil if it succeeded.
func tryChange[Result any](ctx context.Context, c *numberChanges, call func(context.Context) (Result, error)) *Error {
	if c.outage != nil {
		return c.outage
	}
	var failure, last *Error
	if _, err := withDeadline(ctx, c.transactions, call); !errors.As(err, &failure) {
		return nil
	}
	// If a retry is rejected after an unknown outcome, the client reports OutcomeUnknown. But these calls are replayed
	// once they took effect, so the rejection is the answer.
	if failure.Code == OutcomeUnknown && errors.As(failure.cause, &last) && last.isRejection() {
		return last
	}
	switch failure.Code {
	case NotExecuted, OutcomeUnknown, RateLimitExceeded, Unauthenticated:
		c.outage = failure
	}
	return failure
}

func (c *numberChanges) reportFailure(number IssuedNumber, text string, failure *Error) {
	kind := ProblemUnsettled
	if failure.isRejection() {
		kind = ProblemConflict
	}
	c.report(problemOf(kind, number, text, failure))
}

func (e *Error) isRejection() bool {
	return e.Code == Conflict || e.Code == NotFound
}

// nameOf includes the draw's id, so that a call can't affect a later draw of the same number.
func nameOf(number IssuedNumber) NumberName {
	return NumberName{Prefix: number.Prefix, FullNumber: number.FullNumber, MessageID: number.MessageID}
}
