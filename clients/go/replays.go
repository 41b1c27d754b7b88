package folio

import (
	"context"
	"fmt"
)

// ReplayReason says why NextFor didn't return the number that a document already has.
type ReplayReason string

const (
	// ReplayRepeated: the number was drawn earlier in this transaction.
	ReplayRepeated ReplayReason = "repeated"
	// ReplayConfirmed: the number is already confirmed, or was imported.
	ReplayConfirmed ReplayReason = "confirmed"
	// ReplayOtherDate: the number has another date than the draw.
	ReplayOtherDate ReplayReason = "other_date"
)

// ReplayError says that a stored document id already has a number, and that saving it again may be wrong. To use that
// number anyway, draw again and accept the Reason. It wraps an *Error with the code Conflict.
type ReplayError struct {
	Reason ReplayReason
	Number DrawnNumber

	conflict *Error
}

func (e *ReplayError) Error() string { return e.conflict.Error() }

// Unwrap returns the *Error.
func (e *ReplayError) Unwrap() error { return e.conflict }

// replay has what decides whether a draw's number may be used.
type replay struct {
	number      DrawnNumber
	documentRef string
	accepted    map[ReplayReason]bool
	isConfirmed bool
}

func (r replay) check(isRepeated bool) error {
	switch date := r.number.DocumentDate; {
	case isRepeated && !r.accepted[ReplayRepeated]:
		return r.stop(ReplayRepeated, "which this transaction has already drawn. Two documents may have the same id")
	case r.isConfirmed:
		return r.stop(ReplayConfirmed, "which is already in use. The id may have been copied from another document, or the database restored")
	case date != "" && !r.accepted[ReplayOtherDate]:
		return r.stop(ReplayOtherDate, "which is dated "+date+". Give the document that date, or correct or void the number")
	}
	return nil
}

func (r replay) stop(reason ReplayReason, cause string) *ReplayError {
	const format = "the document %s has %s, %s. To use the number anyway, add %q to accept"
	message := fmt.Sprintf(format, r.documentRef, r.number.FullNumber, cause, reason)
	return &ReplayError{reason, r.number, &Error{Code: Conflict, Field: "document_ref", Message: message}}
}

func acceptedReasons(accept []ReplayReason) (map[ReplayReason]bool, error) {
	accepted := map[ReplayReason]bool{}
	for _, reason := range accept {
		if reason != ReplayRepeated && reason != ReplayConfirmed && reason != ReplayOtherDate {
			return nil, invalid("accept", fmt.Sprintf("any of repeated, confirmed, other_date, not %q", reason))
		}
		accepted[reason] = true
	}
	return accepted, nil
}

// isConfirmed counts an imported number as confirmed, because another system has issued it.
func (t *Transactions) isConfirmed(ctx context.Context, number DrawnNumber, documentRef string) (bool, error) {
	found, err := withDeadline(ctx, t, func(ctx context.Context) (*DrawnBatch, error) {
		return t.client.Find(ctx, number.Prefix, documentRef)
	})
	if err != nil {
		return false, err
	}
	if found == nil || found.BatchID != number.MessageID {
		message := number.FullNumber + " was voided or released while the document " + documentRef + " drew it: try again"
		return false, &Error{Code: Conflict, Field: "document_ref", Message: message}
	}
	return found.State != "issued" || found.Imported, nil
}
