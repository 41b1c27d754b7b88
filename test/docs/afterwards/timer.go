// Runs the timer of docs/examples/number_afterwards.go. The arguments are the nodes' addresses.
package main

import (
	"context"
	"database/sql"
	"log"
	"os"

	"folio-numbers/folio"
	_ "github.com/lib/pq"
	"invoices"
)

func main() {
	db, err := sql.Open("postgres", "sslmode=disable")
	if err != nil {
		log.Fatal(err)
	}
	// lib/pq sets its own DateStyle, but other drivers keep the database's, such as pgx.
	if os.Getenv("KEEP_DATE_STYLE") != "" {
		const keep = `SELECT set_config('DateStyle', split_part(setting, '=', 2), false)
			FROM pg_db_role_setting, unnest(setconfig) setting WHERE setting LIKE 'DateStyle=%'`
		if err := db.QueryRow(keep).Scan(new(string)); err != nil {
			log.Fatal(err)
		}
	}
	client, err := folio.New(folio.Options{Addresses: os.Args[1:]})
	if err != nil {
		log.Fatal(err)
	}
	invoices.Numbering{DB: db, Folio: client}.RunTimer(context.Background())
}
