// Makes the calls of ../../features/clients.ts with Folio's Go client.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"log"
	"os"
	"reflect"

	"folio-numbers/folio"
)

type call struct {
	Method     string
	Positional []json.RawMessage
	Options    json.RawMessage
}

func (c call) run(client *folio.Client) error {
	method := reflect.ValueOf(client).MethodByName(c.Method)
	given := append(c.Positional, c.Options)
	arguments := []reflect.Value{reflect.ValueOf(context.Background())}
	for index := 1; index < method.Type().NumIn(); index++ {
		argument := reflect.New(method.Type().In(index))
		decoder := json.NewDecoder(bytes.NewReader(given[index-1]))
		decoder.DisallowUnknownFields()
		if err := decoder.Decode(argument.Interface()); err != nil {
			return err
		}
		arguments = append(arguments, argument.Elem())
	}
	results := method.Call(arguments)
	if records, isStream := results[0].Interface().(*folio.Records); isStream {
		defer records.Close()
		for records.Next() {
		}
		return records.Err()
	}
	err, _ := results[1].Interface().(error)
	return err
}

func main() {
	client, err := folio.New(folio.Options{Addresses: os.Args[1:2], APIKey: os.Args[2]})
	if err != nil {
		log.Fatal(err)
	}
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var next call
		if err := input.Decode(&next); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		failure := ""
		if err := next.run(client); err != nil {
			failure = err.Error()
		}
		if err := output.Encode(failure); err != nil {
			log.Fatal(err)
		}
	}
}
