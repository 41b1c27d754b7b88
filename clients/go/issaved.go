package folio

import (
	"context"
	"fmt"
)

// askDatabase asks IsSaved about rolled-back numbers, and reports those that mustn't be released. After a failure it
// asks no more, so a database that is down costs one deadline, not one for each number.
func (t *Transactions) askDatabase(numbers []IssuedNumber) (saved, unsaved []IssuedNumber) {
	if t.options.IsSaved == nil {
		return nil, numbers
	}
	var failure error
	for _, number := range numbers {
		isSaved := false
		if failure == nil {
			isSaved, failure = t.isSaved(number)
		}
		switch {
		case failure != nil:
			t.report(problemOf(ProblemUnsettled, number, "is left for the settling job, because IsSaved failed", failure))
		case isSaved:
			t.report(problemOf(ProblemConflict, number, "was rolled back, but a committed row has it: check that row", nil))
			saved = append(saved, number)
		default:
			unsaved = append(unsaved, number)
		}
	}
	return saved, unsaved
}

// isSaved returns by the deadline, even if the application's function ignores its context.
func (t *Transactions) isSaved(number IssuedNumber) (bool, error) {
	deadline := t.client.deadline
	if t.options.Deadline > 0 {
		deadline = shorter(deadline, t.options.Deadline)
	}
	// The request's context may carry its transaction, in which the uncommitted row is visible.
	ctx, cancel := context.WithTimeout(context.Background(), deadline)
	defer cancel()
	type answer struct {
		isSaved bool
		err     error
	}
	answered := make(chan answer, 1)
	go func() {
		defer func() {
			if cause := recover(); cause != nil {
				answered <- answer{err: fmt.Errorf("it panicked: %v", cause)}
			}
		}()
		isSaved, err := t.options.IsSaved(ctx, number)
		answered <- answer{isSaved, err}
	}()
	select {
	case got := <-answered:
		return got.isSaved, got.err
	case <-ctx.Done():
		return false, fmt.Errorf("no answer within %d ms: %w", deadline.Milliseconds(), ctx.Err())
	}
}
