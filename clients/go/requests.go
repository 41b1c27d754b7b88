package folio

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"log"
	"regexp"
	"strings"
	"sync"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"folio-numbers/folio/sequentialid"
)

type requestIDKey struct{}

// WithRequestID sets the id that identifies a call in the nodes' logs and the audit trail. By default one is generated.
func WithRequestID(ctx context.Context, requestID string) context.Context {
	return context.WithValue(ctx, requestIDKey{}, requestID)
}

func requestIDOf(ctx context.Context) string {
	if requestID, given := ctx.Value(requestIDKey{}).(string); given {
		return requestID
	}
	return newID()
}

// newID makes a random UUID.
func newID() string {
	id := randomBytes(16)
	id[6] = id[6]&0x0f | 0x40
	id[8] = id[8]&0x3f | 0x80
	text := hex.EncodeToString(id)
	return text[:8] + "-" + text[8:12] + "-" + text[12:16] + "-" + text[16:20] + "-" + text[20:]
}

func randomBytes(count int) []byte {
	bytes := make([]byte, count)
	if _, err := rand.Read(bytes); err != nil {
		panic(fmt.Sprintf("cannot read random bytes: %v", err))
	}
	return bytes
}

const (
	requestIDHeader = "x-request-id"
	apiKeyHeader    = "x-api-key"
)

func isPrintable(text string) bool {
	return text != "" && strings.IndexFunc(text, func(letter rune) bool { return letter < ' ' || letter > '~' }) < 0
}

// headersOf returns alternating names and values. Metadata accepts only printable ASCII.
func headersOf(requestID, apiKey string) ([]string, *Error) {
	headers := []string{requestIDHeader, requestID}
	if apiKey != "" {
		headers = append(headers, apiKeyHeader, apiKey)
	}
	for index := 0; index < len(headers); index += 2 {
		if !isPrintable(headers[index+1]) {
			return nil, invalid(headers[index], "printable ASCII characters")
		}
	}
	return headers, nil
}

// requireUnicode returns an error for the first field that isn't valid UTF-8.
func requireUnicode(request proto.Message) *Error {
	return utf8Error(request.ProtoReflect())
}

func utf8Error(message protoreflect.Message) (fault *Error) {
	message.Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		switch {
		case field.IsList():
			fault = utf8ErrorInList(field, value.List())
		case field.Message() != nil:
			fault = utf8Error(value.Message())
		case field.Kind() == protoreflect.StringKind && !utf8.ValidString(value.String()):
			fault = invalid(string(field.Name()), "valid UTF-8")
		}
		return fault == nil
	})
	return fault
}

func utf8ErrorInList(field protoreflect.FieldDescriptor, values protoreflect.List) (fault *Error) {
	for index := 0; index < values.Len() && fault == nil; index++ {
		value := values.Get(index)
		switch {
		case field.Message() != nil:
			fault = utf8Error(value.Message())
		case field.Kind() == protoreflect.StringKind && !utf8.ValidString(value.String()):
			fault = invalid(string(field.Name()), "a list of valid UTF-8 strings")
		}
	}
	return fault
}

// placeholder matches the suffix of an id that suggests a missing value, as in "invoice-<nil>". A match only deserves
// a warning, because order-17-null can be a real id.
var placeholder = regexp.MustCompile(`(undefined|null|None|<nil>|0{8}(-0000){4}0{8})$`)
var placeholderWarning sync.Once

func warnOfPlaceholder(documentRef string) {
	if missing := placeholder.FindString(documentRef); missing != "" {
		placeholderWarning.Do(func() {
			log.Printf("folio: DocumentRef ends in %q. If a row has no id yet, all such rows get the same number.", missing)
		})
	}
}

// drawingAll lets a list of draws be retried, because nodes reject it unless every draw has a document.
func drawingAll(documents []ListedDocument) call {
	for _, document := range documents {
		warnOfPlaceholder(document.DocumentRef)
	}
	return call{repeatability: keyed}
}

// drawing says what makes a draw safe to retry: the caller's key, its document, a generated key, or nothing.
func (o DrawOptions) drawing(key *string) call {
	warnOfPlaceholder(o.DocumentRef)
	if o.WithoutKey {
		*key = ""
		return call{repeatability: once, key: key}
	}
	// Nodes trim a document's id, so a blank one doesn't make a retry safe.
	return call{repeatability: keyed, key: key, inLane: *key == "" && strings.TrimSpace(o.DocumentRef) == ""}
}

// settling decides whether a confirm, release or void may be retried. Without a reservation id or message id, another
// caller may have drawn the released number in between, and a retry would affect that caller's number.
func (n NumberName) settling() call {
	if n.ReservationID != "" || n.MessageID != "" {
		return call{repeatability: keyed}
	}
	return call{repeatability: once}
}

// settlingAll lets a list be retried if each of its numbers may be.
func settlingAll(numbers []IssuedNumber) call {
	for _, number := range numbers {
		if number.MessageID == "" {
			return call{repeatability: once}
		}
	}
	return call{repeatability: keyed}
}

// prefersLeader reports whether a request is one of the frequent writes besides single draws, which a follower would
// forward.
func prefersLeader(request proto.Message) bool {
	switch request.(type) {
	case *sequentialid.ReserveRequest, *sequentialid.ConfirmRequest, *sequentialid.ConfirmBatchRequest,
		*sequentialid.ReleaseRequest, *sequentialid.ReleaseBatchRequest, *sequentialid.VoidRequest,
		*sequentialid.VoidBatchRequest, *sequentialid.NumberDocumentsRequest:
		return true
	}
	return false
}

// Ptr returns a pointer, for options where zero differs from unset: folio.Ptr[int32](8).
func Ptr[T any](value T) *T { return &value }
