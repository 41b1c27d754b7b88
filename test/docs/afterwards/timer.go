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
	client, err := folio.New(folio.Options{Addresses: os.Args[1:]})
	if err != nil {
		log.Fatal(err)
	}
	invoices.Numbering{DB: db, Folio: client}.RunTimer(context.Background())
}
