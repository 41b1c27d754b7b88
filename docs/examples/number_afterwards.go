// Package invoices commits first and numbers afterwards, with database/sql and the table of number-afterwards.sql.
// Your own transaction saves the invoice as final, and never calls Folio. docs/documents.md has the rules.
// This timer numbers one invoice at a time. On PostgreSQL, `folio number-rows` is faster: docs/number-rows.md.
package invoices

import (
	"context"
	"database/sql"
	"fmt"
	"log"
	"time"

	"folio-numbers/folio"
)

// Numbering gives committed invoices their numbers.
type Numbering struct {
	// DB is never a transaction, which would see an invoice that can still roll back.
	DB    *sql.DB
	Folio *folio.Client
}

// NumberInvoice is safe to repeat. Call it after your commit. If it fails, the invoice is still saved: show "number
// pending", not an error.
func (n Numbering) NumberInvoice(ctx context.Context, id string) (string, error) {
	// With the timeout, a row that another transaction holds doesn't stop the timer.
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()

	const query = `SELECT id, prefix, number, coalesce(to_char(dated, 'YYYY-MM-DD'), '') FROM invoices
		WHERE id = $1 AND final_at IS NOT NULL`
	var storedID, prefix, date string
	var number sql.NullString
	read := func() error { return n.DB.QueryRowContext(ctx, query, id).Scan(&storedID, &prefix, &number, &date) }
	if err := within(ctx, read); err != nil {
		return "", fmt.Errorf("reading the final invoice %s: %w", id, err)
	}
	if number.Valid {
		return number.String, nil
	}

	// Every call for this id gets the same number and date. Folio chooses the date, unless the invoice has one.
	drawn, err := n.Folio.Next(ctx, prefix, folio.DrawOptions{DocumentRef: storedID, DocumentDate: date})
	if err != nil {
		return "", err
	}

	const update = `UPDATE invoices SET number = $3, dated = $4
		WHERE id = $1 AND prefix = $2 AND coalesce(number, $3) = $3 AND coalesce(dated, $4) = $4 RETURNING number`
	err = within(ctx, func() error {
		return n.DB.QueryRowContext(ctx, update, id, prefix, drawn.FullNumber, drawn.Dated).Scan(&number)
	})
	if err == sql.ErrNoRows {
		return "", fmt.Errorf("invoice %s was changed after it drew %s, dated %s", id, drawn.FullNumber, drawn.Dated)
	}
	if err != nil {
		return "", err
	}
	return number.String, nil
}

// NumberWaiting numbers the invoices that a crash or an outage left waiting. Several processes may run it at once.
func (n Numbering) NumberWaiting(ctx context.Context) error {
	ids, err := n.waiting(ctx)
	if err != nil {
		return err
	}
	for _, id := range ids {
		_, err := n.NumberInvoice(ctx, id)
		// If Folio is down, each of the others would only wait for its deadline too.
		if code := folio.CodeOf(err); code == folio.NotExecuted || code == folio.OutcomeUnknown || ctx.Err() != nil {
			return err
		}
		if err != nil {
			log.Printf("invoice %s is still waiting: %v", id, err)
		}
	}
	return nil
}

// RunTimer runs until the context ends. Start it with your application.
func (n Numbering) RunTimer(ctx context.Context) {
	for ctx.Err() == nil {
		if err := n.NumberWaiting(ctx); err != nil {
			log.Print(err)
		}
		select {
		case <-ctx.Done():
		case <-time.After(5 * time.Second):
		}
	}
}

func (n Numbering) waiting(ctx context.Context) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()

	const query = "SELECT id FROM invoices WHERE number IS NULL AND final_at IS NOT NULL ORDER BY dated, final_at"
	var ids []string
	err := within(ctx, func() error {
		rows, err := n.DB.QueryContext(ctx, query)
		if err != nil {
			return err
		}
		defer rows.Close()
		for rows.Next() {
			var id string
			if err := rows.Scan(&id); err != nil {
				return err
			}
			ids = append(ids, id)
		}
		return rows.Err()
	})
	if err != nil {
		return nil, fmt.Errorf("listing the waiting invoices: %w", err)
	}
	return ids, nil
}

// within stops waiting when the context ends. After a failover, an open connection may never answer, and lib/pq would
// wait for it regardless. The query may then still be running, so don't read its results after an error.
func within(ctx context.Context, query func() error) error {
	done := make(chan error, 1)
	go func() { done <- query() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
