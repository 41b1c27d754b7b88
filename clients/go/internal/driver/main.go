// The driver lets test/clients run ../../../behaviours.yaml with the Go client. It reads one call per JSON line from
// stdin, and writes each outcome as a JSON line. Calls run concurrently, so a number matches outcomes to calls.
package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"folio-numbers/folio"
)

type arguments map[string]json.RawMessage

// take reads an argument and removes it.
func take[T any](given arguments, name string) (value T) {
	if raw, ok := given[name]; ok {
		must(json.Unmarshal(raw, &value))
		delete(given, name)
	}
	return value
}

// rest decodes the remaining arguments into an options struct, mapping document_ref to DocumentRef and so on.
func rest[T any](given arguments) (options T) {
	fields := map[string]json.RawMessage{}
	for name, value := range given {
		fields[strings.ReplaceAll(name, "_", "")] = value
	}
	encoded, err := json.Marshal(fields)
	must(err)
	decoder := json.NewDecoder(bytes.NewReader(encoded))
	decoder.DisallowUnknownFields()
	must(decoder.Decode(&options))
	return options
}

func open(given arguments) (*folio.Client, error) {
	options := folio.Options{
		Deadline: time.Duration(take[float64](given, "deadline_ms")) * time.Millisecond,
		Retry:    folio.RetryLimits{AttemptsMax: take[int](given, "attempts_max")},
		TLS:      security(take[map[string]string](given, "tls")),
	}
	options.APIKey = take[string](given, "api_key")
	options.Token = take[string](given, "token")
	if tokens := take[[]*string](given, "tokens"); tokens != nil {
		var calls atomic.Int32
		// Returns each token in turn. null stands for a failure.
		options.TokenFunc = func(context.Context) (string, error) {
			if token := tokens[int(calls.Add(1)-1)%len(tokens)]; token != nil {
				return *token, nil
			}
			return "", errors.New("a secret")
		}
	}
	options.Addresses = take[[]string](given, "addresses")
	return folio.New(options)
}

func security(given map[string]string) *tls.Config {
	if given == nil {
		return nil
	}
	config := &tls.Config{}
	if given["ca"] != "" {
		config.RootCAs = x509.NewCertPool()
		config.RootCAs.AppendCertsFromPEM([]byte(given["ca"]))
	}
	if given["cert"] != "" {
		certificate, err := tls.X509KeyPair([]byte(given["cert"]), []byte(given["key"]))
		must(err)
		config.Certificates = []tls.Certificate{certificate}
	}
	return config
}

func drawOptions(given arguments) folio.DrawOptions {
	// The behaviours turn keys off with an empty idempotency_key. Go has the option WithoutKey for that.
	_, hasKey := given["idempotency_key"]
	options := rest[folio.DrawOptions](given)
	options.WithoutKey = hasKey && options.IdempotencyKey == ""
	return options
}

func events(ctx context.Context, client *folio.Client, take int, options folio.EventsOptions) (any, error) {
	following := client.Events(ctx, options)
	defer following.Close()
	taken := []folio.Event{}
	for len(taken) < take && following.Next() {
		taken = append(taken, following.Event())
	}
	return taken, following.Err()
}

func exported(ctx context.Context, client *folio.Client, prefix string, options folio.ExportOptions) (any, error) {
	reading := client.ExportRecords(ctx, prefix, options)
	defer reading.Close()
	records := []string{}
	for reading.Next() {
		records = append(records, reading.Record())
	}
	return records, reading.Err()
}

func numberName(prefix string, given arguments) folio.NumberName {
	name := rest[folio.NumberName](given)
	name.Prefix = prefix
	return name
}

func do(client *folio.Client, call string, given arguments) (any, error) {
	ctx := context.Background()
	if group, name, _ := strings.Cut(call, "."); group == "transactions" {
		return inTransactions.do(ctx, client, name, given)
	}
	if id := take[string](given, "request_id"); id != "" {
		ctx = folio.WithRequestID(ctx, id)
	}
	if ms := take[float64](given, "deadline_ms"); ms != 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Duration(ms)*time.Millisecond)
		defer cancel()
	}
	if call == "events" {
		count := take[int](given, "take")
		return events(ctx, client, count, rest[folio.EventsOptions](given))
	}
	if call == "audit" {
		return client.Audit(ctx, rest[folio.AuditOptions](given))
	}
	prefix := take[string](given, "prefix")
	switch call {
	case "next":
		return client.Next(ctx, prefix, drawOptions(given))
	case "next_batch":
		count := take[int32](given, "count")
		contiguous := take[*bool](given, "contiguous")
		return client.NextBatch(ctx, prefix, count, folio.BatchOptions{DrawOptions: drawOptions(given), Contiguous: contiguous})
	case "status":
		return client.Status(ctx, prefix, rest[folio.StatusOptions](given))
	case "get_config":
		return client.GetConfig(ctx, prefix)
	case "update_config":
		settings := take[arguments](given, "change")
		ranges := take[[]arguments](settings, "ranges")
		change := rest[folio.ConfigChange](settings)
		if ranges != nil {
			change.Ranges = []folio.GrantedRange{}
		}
		for _, one := range ranges {
			change.Ranges = append(change.Ranges, rest[folio.GrantedRange](one))
		}
		return client.UpdateConfig(ctx, prefix, change, rest[folio.UpdateOptions](given))
	case "reset":
		newValue := take[int64](given, "new_value")
		return client.Reset(ctx, prefix, newValue, rest[folio.ResetOptions](given))
	case "reserve":
		return client.Reserve(ctx, prefix, rest[folio.ReserveOptions](given))
	case "confirm":
		options := folio.ConfirmOptions{DocumentRef: take[string](given, "document_ref")}
		return client.Confirm(ctx, numberName(prefix, given), options)
	case "release":
		options := folio.ReleaseOptions{Reason: take[string](given, "reason")}
		return client.Release(ctx, numberName(prefix, given), options)
	case "void":
		options := folio.VoidOptions{Reason: take[string](given, "reason")}
		return client.Void(ctx, numberName(prefix, given), options)
	case "gaps":
		return client.Gaps(ctx, prefix, rest[folio.PageOptions](given))
	case "unconfirmed":
		return client.Unconfirmed(ctx, prefix, rest[folio.UnconfirmedOptions](given))
	case "find":
		return client.Find(ctx, prefix, take[string](given, "document_ref"))
	case "validate":
		return client.Validate(ctx, prefix, rest[folio.PageOptions](given))
	case "import_numbers":
		numbers := []folio.OldNumber{}
		for _, one := range take[[]arguments](given, "numbers") {
			numbers = append(numbers, rest[folio.OldNumber](one))
		}
		return client.ImportNumbers(ctx, prefix, numbers, rest[folio.ImportOptions](given))
	case "export_records":
		return exported(ctx, client, prefix, rest[folio.ExportOptions](given))
	case "checkpoints":
		return client.Checkpoints(ctx, prefix, rest[folio.PageOptions](given))
	case "close_period":
		period := take[string](given, "period")
		return client.ClosePeriod(ctx, prefix, period, rest[folio.ClosingOptions](given))
	case "closings":
		return client.Closings(ctx, prefix)
	case "delete_sequence":
		return client.DeleteSequence(ctx, prefix, rest[folio.DeleteOptions](given))
	case "explain":
		return client.Explain(ctx, prefix, rest[folio.ExplainOptions](given))
	case "confirm_batch":
		numbers := takeList[folio.IssuedNumber](given, "numbers")
		return client.ConfirmBatch(ctx, numbers, rest[folio.ConfirmBatchOptions](given))
	case "release_batch":
		numbers := takeList[folio.IssuedNumber](given, "numbers")
		return client.ReleaseBatch(ctx, numbers, rest[folio.ReleaseBatchOptions](given))
	case "void_batch":
		numbers := takeList[folio.IssuedNumber](given, "numbers")
		return client.VoidBatch(ctx, numbers, rest[folio.VoidBatchOptions](given))
	case "number_documents":
		documents := takeList[folio.ListedDocument](given, "documents")
		return client.NumberDocuments(ctx, prefix, documents, rest[folio.NumberDocumentsOptions](given))
	case "give_up_import":
		last := take[string](given, "last_full_number")
		return client.GiveUpImport(ctx, prefix, last, rest[folio.GiveUpImportOptions](given))
	case "end_skipping":
		return client.EndSkipping(ctx, rest[folio.EndSkippingOptions](given))
	case "tenants":
		return client.Tenants(ctx, rest[folio.TenantsOptions](given))
	case "add_tenant":
		tenant := take[string](given, "tenant")
		return client.AddTenant(ctx, tenant, rest[folio.AddTenantOptions](given))
	case "suspend_tenant":
		tenant := take[string](given, "tenant")
		return client.SuspendTenant(ctx, tenant, rest[folio.ChangeTenantOptions](given))
	case "resume_tenant":
		tenant := take[string](given, "tenant")
		return client.ResumeTenant(ctx, tenant, rest[folio.ChangeTenantOptions](given))
	case "health":
		return client.Health(ctx)
	case "close":
		return nil, client.Close()
	default:
		return nil, fmt.Errorf("there is no call %q", call)
	}
}

func takeList[Item any](given arguments, name string) []Item {
	items := []Item{}
	for _, one := range take[[]arguments](given, name) {
		items = append(items, rest[Item](one))
	}
	return items
}

func outcome(answer any, err error) map[string]any {
	var failure *folio.Error
	if err == nil {
		return map[string]any{"answer": answer}
	}
	if !errors.As(err, &failure) {
		must(err)
	}
	replay := &folio.ReplayError{}
	errors.As(err, &replay)
	return map[string]any{"error": map[string]any{
		"reason":          replay.Reason,
		"code":            failure.Code,
		"message":         failure.Message,
		"field":           failure.Field,
		"rejected":        failure.Rejected(),
		"request_id":      failure.RequestID,
		"retry_after_ms":  failure.RetryAfter.Milliseconds(),
		"idempotency_key": failure.IdempotencyKey,
	}}
}

var (
	names = regexp.MustCompile(`"\w+":`)
	words = regexp.MustCompile(`([a-z])([A-Z])`)
)

// snakeCase renames the fields of an answer: FullNumber is full_number.
func snakeCase(encoded []byte) []byte {
	return names.ReplaceAllFunc(encoded, func(name []byte) []byte {
		return bytes.ToLower(words.ReplaceAll(name, []byte("${1}_${2}")))
	})
}

var output sync.Mutex

// tell writes the outcome of the call with this number to stdout.
func tell(number json.RawMessage, outcome map[string]any) {
	encoded, err := json.Marshal(outcome)
	must(err)
	output.Lock()
	defer output.Unlock()
	fmt.Printf("[%s,%s]\n", number, snakeCase(encoded))
}

func main() {
	var client *folio.Client
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		var line [3]json.RawMessage
		must(json.Unmarshal(lines.Bytes(), &line))
		var call string
		must(json.Unmarshal(line[1], &call))
		var given arguments
		must(json.Unmarshal(line[2], &given))
		if call == "client" {
			opened, err := open(given)
			if err == nil {
				client = opened
			}
			tell(line[0], outcome(nil, err))
			continue
		}
		go func(client *folio.Client) {
			tell(line[0], outcome(do(client, call, given)))
		}(client)
	}
	must(lines.Err())
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
