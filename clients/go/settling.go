package folio

import (
	"context"
	"fmt"
	"strings"
	"time"
)

const defaultSettlingAge = time.Hour

// NumberFate is what your database says about an unsettled number.
type NumberFate string

const (
	// Saved: a committed row has the number.
	Saved NumberFate = "saved"
	// Abandoned: no transaction can still save the number.
	Abandoned NumberFate = "abandoned"
	// Pending: a transaction or a live draft can still save the number.
	Pending NumberFate = "pending"
)

// UnsettledNumber is a number that your database drew, and never confirmed or released.
type UnsettledNumber struct {
	Prefix     string
	FullNumber string
	MessageID  string
	// DocumentRef is the stored id that it was drawn for, or "" if it was drawn without a document.
	DocumentRef string
	// YYYY-MM-DD.
	DocumentDate string
	// RFC 3339, UTC.
	GeneratedAt string
}

// LookUp asks your database about a number. If it fails, the job reports the number and leaves it alone.
type LookUp func(context.Context, UnsettledNumber) (NumberFate, error)

// SettleOptions limit what Settle does.
type SettleOptions struct {
	// RFC 3339, exclusive. The default is an hour ago.
	DrawnBefore string
	// RFC 3339, inclusive. Empty for no lower limit.
	DrawnSince string
	// DryRun changes nothing, and returns what would happen.
	DryRun bool
}

// Settlement is what Settle did, or would do after a dry run.
type Settlement struct {
	Confirmed []UnsettledNumber
	Voided    []UnsettledNumber
	Pending   []UnsettledNumber
	// Alert on these.
	Problems []NumberProblem
}

// Settle confirms or voids the numbers that this database drew and never confirmed. Run it regularly. The prefix may
// be a pattern such as "*:INV". It calls lookUp again after a void.
//
// It only fails if it can't list the numbers, and then it has changed nothing.
func (t *Transactions) Settle(ctx context.Context, prefix string, lookUp LookUp, options SettleOptions) (Settlement, error) {
	span := UnconfirmedOptions{DrawnBefore: options.DrawnBefore, DrawnSince: options.DrawnSince}
	if span.DrawnBefore == "" {
		span.DrawnBefore = time.Now().Add(-defaultSettlingAge).UTC().Format("2006-01-02T15:04:05.000Z")
	}
	// Another system's number is in none of this database's rows, and would look abandoned.
	own, err := t.unconfirmed(ctx, prefix, span, func(entry UnconfirmedNumbers) bool { return entry.ClientID == t.options.ClientID })
	if err != nil {
		return Settlement{}, err
	}
	job := &settlingJob{lookUp: lookUp, dryRun: options.DryRun}
	job.changes = numberChanges{transactions: t, report: job.report}
	for _, entry := range own {
		job.examine(ctx, entry)
	}
	job.confirmSaved(ctx)
	return job.Settlement, nil
}

type settlingJob struct {
	Settlement
	changes numberChanges
	lookUp  LookUp
	dryRun  bool
	saved   []UnsettledNumber
}

func (j *settlingJob) examine(ctx context.Context, entry UnconfirmedNumbers) {
	number := unsettledNumberOf(entry)
	if entry.Count > 1 || entry.DocumentRef == "" {
		const text = "has this client id, but was drawn in a batch or without a document: look the number up in every system, then confirm or void it"
		j.report(problemOf(ProblemConflict, number.issued(), text, nil))
		return
	}
	switch fate, err := j.fateOf(ctx, number); {
	case err != nil:
		j.report(problemOf(ProblemUnsettled, number.issued(), "couldn't be looked up", err))
	case fate == Pending:
		j.Pending = append(j.Pending, number)
	case fate == Saved:
		j.saved = append(j.saved, number)
	// The job never releases: after a restore of the database, a missing row may be on paper.
	case j.dryRun || j.voidAndCheck(ctx, number):
		j.Voided = append(j.Voided, number)
	}
}

func (j *settlingJob) fateOf(ctx context.Context, number UnsettledNumber) (NumberFate, error) {
	fate, err := j.lookUp(ctx, number)
	if err == nil && fate != Saved && fate != Abandoned && fate != Pending {
		err = fmt.Errorf("lookUp must return Saved, Abandoned or Pending, not %q", fate)
	}
	return fate, err
}

// voidAndCheck reports whether the number is now void. A void also succeeds on a confirmed number. So if a slow
// transaction commits and confirms just before the void, only a second lookup can tell. If it commits after that
// lookup, its own confirm fails and reports it.
func (j *settlingJob) voidAndCheck(ctx context.Context, number UnsettledNumber) bool {
	isSent := j.changes.outage == nil
	isVoid := j.changes.void(ctx, number.issued())
	if !isSent {
		return false
	}
	// A void that failed may have happened too.
	state := "may be void"
	if isVoid {
		state = "is void"
	}
	if fate, err := j.fateOf(ctx, number); err != nil {
		j.report(problemOf(ProblemConflict, number.issued(), state+", and the check that it still isn't saved failed", err))
	} else if fate == Saved {
		j.report(problemOf(ProblemConflict, number.issued(), state+", but was saved just after it was called abandoned", nil))
	}
	return isVoid
}

func (j *settlingJob) confirmSaved(ctx context.Context) {
	if j.dryRun {
		j.Confirmed = j.saved
		return
	}
	confirmed := j.changes.confirm(ctx, each(j.saved, UnsettledNumber.issued))
	for _, number := range j.saved {
		if confirmed[number.issued()] {
			j.Confirmed = append(j.Confirmed, number)
		}
	}
}

func (j *settlingJob) report(problem NumberProblem) {
	j.Problems = append(j.Problems, problem)
}

func (n UnsettledNumber) issued() IssuedNumber {
	return IssuedNumber{Prefix: n.Prefix, FullNumber: n.FullNumber, MessageID: n.MessageID}
}

func unsettledNumberOf(entry UnconfirmedNumbers) UnsettledNumber {
	number := UnsettledNumber{
		Prefix:       entry.Prefix,
		FullNumber:   entry.FirstFullNumber,
		MessageID:    entry.MessageID,
		DocumentDate: entry.DocumentDate,
		GeneratedAt:  entry.GeneratedAt,
	}
	if !strings.HasPrefix(entry.DocumentRef, attemptMark) {
		number.DocumentRef = entry.DocumentRef
	}
	return number
}
