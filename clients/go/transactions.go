package folio

import (
	"context"
	"fmt"
	"log"
	"strings"
	"time"
)

// attemptMark starts the id of a number that was drawn without a document.
const attemptMark = "attempt:"

// TransactionsOptions configures Transactions. Only ClientID is required.
type TransactionsOptions struct {
	// ClientID names the database. No other database may use it, because Settle would void its numbers.
	ClientID string
	// OnProblem gets each number that couldn't be confirmed or released. By default it is logged. Several goroutines
	// may call it at once.
	OnProblem func(NumberProblem)
	// Deadline shortens the client's deadline for each call to Folio or to IsSaved.
	Deadline time.Duration
	// IsSaved says whether a committed row has a rolled-back number, which is then confirmed instead of released. It
	// needs its own connection, outside the application's transaction and pool. Its context has none of the request's
	// values. Several goroutines may call it at once.
	IsSaved func(context.Context, IssuedNumber) (bool, error)
}

// ProblemKind says who has to act on a NumberProblem.
type ProblemKind string

const (
	// ProblemUnsettled: the settling job takes care of it.
	ProblemUnsettled ProblemKind = "unsettled"
	// ProblemConflict: a person must look at it.
	ProblemConflict ProblemKind = "conflict"
)

// NumberProblem is a number whose state in Folio may not match your database.
type NumberProblem struct {
	Kind       ProblemKind
	Prefix     string
	FullNumber string
	Message    string
	// Cause may be nil.
	Cause error
}

// Transactions ties draws to the transactions of one database, with any driver. Goroutines may share one.
type Transactions struct {
	client  *Client
	options TransactionsOptions
}

// NewTransactions checks the options. Keep the result for the whole program.
func NewTransactions(client *Client, options TransactionsOptions) (*Transactions, error) {
	// Nodes trim the id, so the job wouldn't recognize its own numbers.
	if id := options.ClientID; id == "" || id != strings.TrimSpace(id) {
		return nil, invalid("client_id", fmt.Sprintf("the name of your database, without surrounding spaces, not %q", id))
	}
	if options.Deadline < 0 {
		return nil, invalid("deadline", fmt.Sprintf("more than 0, not %v", options.Deadline))
	}
	if options.OnProblem == nil {
		options.OnProblem = func(problem NumberProblem) { log.Printf("folio: %s: %s", problem.Kind, problem.Message) }
	}
	return &Transactions{client, options}, nil
}

// Tx is a database transaction, such as a *sql.Tx. It must be the outermost one, because the end of a savepoint isn't
// a commit.
type Tx interface {
	Commit() error
	Rollback() error
}

// TxWithContext is a transaction whose methods take a context, such as a pgx.Tx.
type TxWithContext interface {
	Commit(context.Context) error
	Rollback(context.Context) error
}

// ContextTx adapts such a transaction for Run.
func ContextTx(ctx context.Context, tx TxWithContext) Tx { return contextTx{ctx, tx} }

type contextTx struct {
	ctx context.Context
	tx  TxWithContext
}

func (c contextTx) Commit() error   { return c.tx.Commit(c.ctx) }
func (c contextTx) Rollback() error { return c.tx.Rollback(c.ctx) }

// Run calls body, commits tx, and confirms the numbers. If body fails or panics, it rolls tx back and releases the
// attempt's numbers. If the commit or the rollback fails, it leaves the numbers to the settling job.
//
// It returns the error of body or of the commit. A failure of Folio after the commit only goes to OnProblem.
func (t *Transactions) Run(ctx context.Context, tx Tx, body func(*Draws) error) error {
	draws := t.Begin()
	defer draws.RolledBack(ctx)
	isCommitting := false
	defer func() {
		if isCommitting {
			return
		}
		// This stops further draws. One that arrived after the ROLLBACK could be saved outside the transaction.
		draws.Committing()
		// A rollback also fails if the body has committed the transaction itself, which leaves the outcome in doubt.
		if tx.Rollback() == nil {
			draws.CommitRejected(ctx)
		}
	}()
	if err := body(draws); err != nil {
		return err
	}
	isCommitting = true
	draws.Committing()
	if err := tx.Commit(); err != nil {
		return err
	}
	draws.Committed(ctx)
	return nil
}

// Begin is for a framework that runs the commit itself: call the methods of Draws from its hooks.
func (t *Transactions) Begin() *Draws {
	return &Draws{transactions: t, held: map[IssuedNumber]*heldNumber{}}
}

// withDeadline makes one call to Folio.
func withDeadline[Result any](
	ctx context.Context, t *Transactions, call func(context.Context) (Result, error),
) (Result, error) {
	if t.options.Deadline == 0 {
		return call(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, t.options.Deadline)
	defer cancel()
	return call(ctx)
}

// unconfirmed reads all pages, and returns the entries to keep.
func (t *Transactions) unconfirmed(
	ctx context.Context, prefix string, options UnconfirmedOptions, keep func(UnconfirmedNumbers) bool,
) ([]UnconfirmedNumbers, error) {
	options.Limit = Ptr(int64(numbersPerCall))
	var kept []UnconfirmedNumbers
	for {
		page, err := withDeadline(ctx, t, func(ctx context.Context) (UnconfirmedPage, error) {
			return t.client.Unconfirmed(ctx, prefix, options)
		})
		if err != nil {
			return nil, err
		}
		for _, entry := range page.Numbers {
			if keep(entry) {
				kept = append(kept, entry)
			}
		}
		// A page can be empty and still have a Next.
		if page.Next == nil {
			return kept, nil
		}
		options.After = *page.Next
	}
}

func (t *Transactions) report(problem NumberProblem) {
	// The caller must see its transaction's own result.
	defer func() {
		if cause := recover(); cause != nil {
			log.Printf("folio: OnProblem panicked (%v) for: %s", cause, problem.Message)
		}
	}()
	t.options.OnProblem(problem)
}

func problemOf(kind ProblemKind, number IssuedNumber, text string, cause error) NumberProblem {
	message := number.FullNumber + " of " + number.Prefix + " " + text
	if cause != nil {
		message += ": " + cause.Error()
	}
	return NumberProblem{kind, number.Prefix, number.FullNumber, message, cause}
}

// uncancelled keeps a context's values, such as its token, but never ends. A request that was cancelled must still
// confirm or release its numbers.
type uncancelled struct{ context.Context }

func (uncancelled) Deadline() (time.Time, bool) { return time.Time{}, false }
func (uncancelled) Done() <-chan struct{}       { return nil }
func (uncancelled) Err() error                  { return nil }
