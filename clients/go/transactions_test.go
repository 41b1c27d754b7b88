package folio

import (
	"context"
	"database/sql"
	"testing"
)

// test/clients/transactions.ts has the cases of all clients.

var _ Tx = (*sql.Tx)(nil)

type recordingTx struct{ calls string }

func (tx *recordingTx) Commit() error   { tx.calls += "commit"; return nil }
func (tx *recordingTx) Rollback() error { tx.calls += "rollback"; return nil }

func TestAPanicRollsTheTransactionBackAndGoesOn(t *testing.T) {
	transactions, err := NewTransactions(&Client{}, TransactionsOptions{ClientID: "billing"})
	if err != nil {
		t.Fatal(err)
	}
	tx := &recordingTx{}
	var attempt *Draws
	defer func() {
		if cause := recover(); cause != "a bug" || tx.calls != "rollback" || attempt.state != attemptRolledBack {
			t.Errorf("recovered %v after %q, in state %d", cause, tx.calls, attempt.state)
		}
	}()
	_ = transactions.Run(context.Background(), tx, func(draws *Draws) error {
		attempt = draws
		panic("a bug")
	})
}
