package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"folio-numbers/folio"
)

// transactionCalls are the calls for test/clients/transactions.ts, which describes them.
type transactionCalls struct {
	transactions *folio.Transactions
	attempts     sync.Map
	drawn        sync.Map
	mutex        sync.Mutex
	problems     []folio.NumberProblem
}

var inTransactions transactionCalls

func (c *transactionCalls) do(ctx context.Context, client *folio.Client, call string, given arguments) (any, error) {
	name := take[string](given, "attempt")
	stored, _ := c.attempts.Load(name)
	attempt, _ := stored.(*folio.Draws)
	switch call {
	case "open":
		return nil, c.open(client, given)
	case "problems":
		c.mutex.Lock()
		defer c.mutex.Unlock()
		problems := plainProblems(c.problems)
		c.problems = nil
		return problems, nil
	case "begin":
		c.attempts.Store(name, c.transactions.Begin())
		return nil, nil
	case "next":
		number, err := drawIn(ctx, attempt, given)
		c.drawn.Store(number.FullNumber, number)
		return number, err
	case "discard":
		number, _ := c.drawn.Load(take[string](given, "full_number"))
		return nil, attempt.Discard(ctx, number.(folio.DrawnNumber))
	case "hook":
		// The hooks must work with the context of a request that was cancelled.
		ended, cancel := context.WithCancel(ctx)
		cancel()
		map[string]func(context.Context){
			"committing":      func(context.Context) { attempt.Committing() },
			"committed":       attempt.Committed,
			"rolled_back":     attempt.RolledBack,
			"commit_rejected": attempt.CommitRejected,
		}[take[string](given, "hook")](ended)
		return nil, nil
	case "run":
		return c.run(ctx, given)
	case "settle":
		return c.settle(ctx, given)
	default:
		return nil, fmt.Errorf("there is no call %q", call)
	}
}

func (c *transactionCalls) open(client *folio.Client, given arguments) (err error) {
	fails := take[bool](given, "on_problem_fails")
	c.transactions, err = folio.NewTransactions(client, folio.TransactionsOptions{
		ClientID: take[string](given, "client_id"),
		OnProblem: func(problem folio.NumberProblem) {
			c.mutex.Lock()
			defer c.mutex.Unlock()
			c.problems = append(c.problems, problem)
			if fails {
				panic("OnProblem")
			}
		},
		Deadline: time.Duration(take[float64](given, "deadline_ms")) * time.Millisecond,
		IsSaved:  scriptedIsSaved(take[[]string](given, "rows")),
	})
	return err
}

func scriptedIsSaved(rows []string) func(context.Context, folio.IssuedNumber) (bool, error) {
	if rows == nil {
		return nil
	}
	return func(ctx context.Context, number folio.IssuedNumber) (bool, error) {
		row := rows[number.FullNumber[1]-'1']
		switch row {
		case "fails":
			return true, errors.New("the database is down")
		case "hangs":
			select {}
		case "bug":
			panic("a bug")
		}
		return row == "saved", ctx.Err()
	}
}

func drawIn(ctx context.Context, attempt *folio.Draws, given arguments) (folio.DrawnNumber, error) {
	prefix, accept := take[string](given, "prefix"), take[[]folio.ReplayReason](given, "accept")
	if id := take[*string](given, "document_ref"); id != nil {
		return attempt.NextFor(ctx, prefix, *id, drawOptions(given), accept...)
	}
	return attempt.Next(ctx, prefix, drawOptions(given))
}

// planted is a failure of the application or its database.
type planted struct{ error }

type scriptedTx struct {
	fails   []string
	Numbers []string
	Calls   []string
	Error   string
}

func (tx *scriptedTx) step(name string) error {
	tx.Calls = append(tx.Calls, name)
	for _, failing := range tx.fails {
		if failing == name {
			return planted{errors.New(name)}
		}
	}
	return nil
}

func (tx *scriptedTx) Commit(context.Context) error   { return tx.step("commit") }
func (tx *scriptedTx) Rollback(context.Context) error { return tx.step("rollback") }

func (c *transactionCalls) run(ctx context.Context, given arguments) (any, error) {
	tx := &scriptedTx{fails: take[[]string](given, "fails"), Numbers: []string{}}
	err := c.transactions.Run(ctx, folio.ContextTx(ctx, tx), func(attempt *folio.Draws) error {
		for _, options := range take[[]arguments](given, "draws") {
			number, err := drawIn(ctx, attempt, options)
			if err != nil {
				return err
			}
			tx.Numbers = append(tx.Numbers, number.FullNumber)
		}
		return tx.step("body")
	})
	if _, isPlanted := err.(planted); isPlanted {
		tx.Error, err = err.Error(), nil
	}
	return tx, err
}

func (c *transactionCalls) settle(ctx context.Context, given arguments) (any, error) {
	prefix, fates := take[string](given, "prefix"), take[map[string][]folio.NumberFate](given, "fates")
	asked := []folio.UnsettledNumber{}
	lookUp := func(_ context.Context, number folio.UnsettledNumber) (folio.NumberFate, error) {
		asked = append(asked, number)
		answers := fates[number.FullNumber]
		if len(answers) > 1 {
			fates[number.FullNumber] = answers[1:]
		}
		if answers[0] == "fails" {
			// The fate must be ignored.
			return folio.Abandoned, errors.New("the database is down")
		}
		return answers[0], nil
	}
	settled, err := c.transactions.Settle(ctx, prefix, lookUp, rest[folio.SettleOptions](given))
	return map[string]any{
		"confirmed": fullNumbers(settled.Confirmed),
		"voided":    fullNumbers(settled.Voided),
		"pending":   fullNumbers(settled.Pending),
		"problems":  plainProblems(settled.Problems),
		"asked":     asked,
	}, err
}

func fullNumbers(numbers []folio.UnsettledNumber) []string {
	texts := []string{}
	for _, number := range numbers {
		texts = append(texts, number.FullNumber)
	}
	return texts
}

func plainProblems(problems []folio.NumberProblem) []map[string]any {
	plain := []map[string]any{}
	for _, problem := range problems {
		cause := &folio.Error{}
		errors.As(problem.Cause, &cause)
		plain = append(plain, map[string]any{
			"kind":        problem.Kind,
			"prefix":      problem.Prefix,
			"full_number": problem.FullNumber,
			"message":     problem.Message,
			"request_id":  cause.RequestID,
		})
	}
	return plain
}
