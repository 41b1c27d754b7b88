package folio

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"time"
)

// Code says why a call did not succeed. The codes are the same over gRPC and REST.
type Code string

const (
	ValidationError      Code = "VALIDATION_ERROR"
	Unauthenticated      Code = "UNAUTHENTICATED"
	Forbidden            Code = "FORBIDDEN"
	NotFound             Code = "NOT_FOUND"
	MethodNotAllowed     Code = "METHOD_NOT_ALLOWED"
	RequestTimeout       Code = "REQUEST_TIMEOUT"
	Conflict             Code = "CONFLICT"
	Exhausted            Code = "EXHAUSTED"
	PreconditionFailed   Code = "PRECONDITION_FAILED"
	PayloadTooLarge      Code = "PAYLOAD_TOO_LARGE"
	UnsupportedMediaType Code = "UNSUPPORTED_MEDIA_TYPE"
	IdempotencyMismatch  Code = "IDEMPOTENCY_MISMATCH"
	RateLimitExceeded    Code = "RATE_LIMIT_EXCEEDED"
	HeadersTooLarge      Code = "HEADERS_TOO_LARGE"
	InternalError        Code = "INTERNAL_ERROR"
	// NotExecuted: nothing happened, so it is safe to retry.
	NotExecuted Code = "NOT_EXECUTED"
	// OutcomeUnknown: it may have happened, so retry with the same document or idempotency key.
	OutcomeUnknown Code = "OUTCOME_UNKNOWN"
)

// known has the codes that a node may return.
var known = map[Code]bool{
	ValidationError: true, Unauthenticated: true, Forbidden: true, NotFound: true, MethodNotAllowed: true,
	RequestTimeout: true, Conflict: true, Exhausted: true, PreconditionFailed: true, PayloadTooLarge: true,
	UnsupportedMediaType: true, IdempotencyMismatch: true, RateLimitExceeded: true, HeadersTooLarge: true,
	InternalError: true, NotExecuted: true, OutcomeUnknown: true,
}

// Error is what every failed call returns; errors.As finds it, and CodeOf reads its code.
type Error struct {
	Code    Code
	Message string
	// Field is the request field that caused the error, in snake_case, or "" if there is no single one.
	Field string
	// RequestID is the id to search for in the node's logs; "" if the call carried none.
	RequestID string
	// RetryAfter comes only with NotExecuted and RateLimitExceeded: when a retry may succeed.
	RetryAfter time.Duration
	// IdempotencyKey is the key to retry with, if the outcome is unknown and the call had one.
	IdempotencyKey string

	cause error
	// rejected has the positions as the node wrote them, such as "1,5-9".
	rejected string
	// unreached: no connection was made.
	unreached bool
}

func (e *Error) Error() string { return fmt.Sprintf("folio: %s: %s", e.Code, e.Message) }

// Unwrap returns the error of the context, if that ended the call, or else gRPC's.
func (e *Error) Unwrap() error { return e.cause }

// Rejected returns the positions of the rejected items, counting from 0, if a list was only partly executed. Otherwise
// it is empty.
func (e *Error) Rejected() []int {
	positions := []int{}
	for _, run := range positionRun.FindAllStringSubmatch(e.rejected, -1) {
		first, _ := strconv.Atoi(run[1])
		last, _ := strconv.Atoi(firstText(run[2], run[1]))
		for position := first; position <= last; position++ {
			positions = append(positions, position)
		}
	}
	return positions
}

var positionRun = regexp.MustCompile(`(\d{1,3})(?:-(\d{1,3}))?`)

// CodeOf returns the code of an Error, "" for any other error and for nil.
func CodeOf(err error) Code {
	var failure *Error
	if errors.As(err, &failure) {
		return failure.Code
	}
	return ""
}

// invalid is the error for a request that is rejected before it is sent.
func invalid(field, message string) *Error {
	return &Error{Code: ValidationError, Field: field, Message: field + " must be " + message}
}

// withAdvice says how to retry a draw whose outcome is unknown. The caller needs its key, even a generated one.
func (e *Error) withAdvice(call call) *Error {
	if call.key == nil || call.repeatability != keyed || e.Code != OutcomeUnknown {
		return e
	}
	advised := *e
	advised.IdempotencyKey = *call.key
	if *call.key == "" {
		advised.Message += "; to find out, repeat it with the same document_ref"
	} else if !e.isLateTurn() {
		advised.Message += "; to find out, repeat it with the idempotency key " + *call.key
	}
	return &advised
}

// isLateTurn reports whether the cluster rejected a lane's idempotency key because the lane has expired or is already
// past that turn. This attempt drew nothing, and retrying with the same key won't either.
func (e *Error) isLateTurn() bool {
	return e.Code == OutcomeUnknown && e.Field == "idempotency_key"
}

// mayHaveDrawn reports whether the attempt may have been executed.
func (e *Error) mayHaveDrawn() bool {
	return (e.Code == OutcomeUnknown && !e.isLateTurn()) || e.Code == InternalError
}

// because makes the context's error, if there is one, the cause instead of gRPC's.
func (e *Error) because(ended error) *Error {
	if ended == nil {
		return e
	}
	explained := *e
	explained.cause = ended
	return &explained
}

// isAboutNode reports whether another node might succeed.
func (e *Error) isAboutNode() bool {
	return e.Code == NotExecuted || e.Code == OutcomeUnknown || e.Code == InternalError
}
