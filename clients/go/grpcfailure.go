package folio

import (
	"context"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync/atomic"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/stats"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"folio-numbers/folio/internal/statusdetails"
)

const (
	errorInfoType = "type.googleapis.com/google.rpc.ErrorInfo"
	retryInfoType = "type.googleapis.com/google.rpc.RetryInfo"
)

// rejectionTexts is for the statuses that gRPC also makes up for a reset stream or a broken response, perhaps after the
// node executed the call. They count only with the text of a rejection.
var rejectionTexts = map[codes.Code]*regexp.Regexp{
	codes.Unimplemented: regexp.MustCompile(`(?i)^$|does not implement|unknown (service|method)|method not found|\b404\b`),
	// A node's limit for requests. Any other limit may have been exceeded by the response.
	codes.ResourceExhausted: regexp.MustCompile(`^Received message larger than max \(\d+ vs 1048576\)`),
}

// codeOfStatus lists the statuses without ErrorInfo that prove a rejection. Any other means that the outcome is unknown.
var codeOfStatus = map[codes.Code]Code{
	codes.InvalidArgument:    ValidationError,
	codes.Unauthenticated:    Unauthenticated,
	codes.PermissionDenied:   Forbidden,
	codes.NotFound:           NotFound,
	codes.Unimplemented:      NotFound,
	codes.FailedPrecondition: Conflict,
	codes.Aborted:            PreconditionFailed,
	codes.ResourceExhausted:  PayloadTooLarge,
}

// streamRefused is gRPC's message for a call that the server refused unread. A whole connection that ends with that
// code proves nothing.
const streamRefused = "stream terminated by RST_STREAM with error code: REFUSED_STREAM"

// failureOf translates the gRPC error of an attempt.
func failureOf(err error, sent bool, address, requestID string) *Error {
	answer := status.Convert(err)
	failure := &Error{Message: answer.Message(), RequestID: requestID, cause: err}
	if readDetails(answer, failure) {
		return failure
	}
	failure.Message = address + ": " + answer.Message()
	failure.Code = OutcomeUnknown
	if code, known := codeOfStatus[answer.Code()]; known && hasRejectionText(answer) {
		failure.Code = code
	} else if !sent || answer.Message() == streamRefused {
		failure.Code = NotExecuted
		failure.unreached = !sent && answer.Code() != codes.Canceled
	}
	return failure
}

func hasRejectionText(answer *status.Status) bool {
	if text, isNeeded := rejectionTexts[answer.Code()]; isNeeded {
		return text.MatchString(answer.Message())
	}
	// gRPC reports a reset with INADEQUATE_SECURITY as PermissionDenied.
	return !strings.Contains(answer.Message(), "RST_STREAM")
}

// readDetails reads Folio's error details. It is false if they are missing or unreadable.
func readDetails(answer *status.Status, failure *Error) bool {
	var info statusdetails.ErrorInfo
	var retry statusdetails.RetryInfo
	for _, detail := range answer.Proto().GetDetails() {
		var err error
		switch detail.GetTypeUrl() {
		case errorInfoType:
			err = proto.Unmarshal(detail.GetValue(), &info)
		case retryInfoType:
			err = proto.Unmarshal(detail.GetValue(), &retry)
		}
		if err != nil {
			return false
		}
	}
	if info.GetDomain() != "folio" || !known[Code(info.GetReason())] {
		return false
	}
	failure.Code = Code(info.GetReason())
	failure.Field = info.GetMetadata()["field"]
	failure.rejected = info.GetMetadata()["rejected"]
	failure.RetryAfter = retry.GetRetryDelay().AsDuration()
	return true
}

// departure records whether a call left this process. Headers are sent before the request, so a
// node cannot have seen a call whose headers weren't sent.
type departure struct{ headers atomic.Bool }

type departureKey struct{}

func withDeparture(ctx context.Context) (context.Context, *departure) {
	noted := &departure{}
	return context.WithValue(ctx, departureKey{}, noted), noted
}

// departures is the gRPC stats handler that records when headers are sent.
type departures struct{}

func (departures) HandleRPC(ctx context.Context, event stats.RPCStats) {
	if _, sent := event.(*stats.OutHeader); !sent {
		return
	}
	if noted, ours := ctx.Value(departureKey{}).(*departure); ours {
		noted.headers.Store(true)
	}
}

func (departures) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context   { return ctx }
func (departures) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context { return ctx }
func (departures) HandleConn(context.Context, stats.ConnStats)                       {}

var networkFailure = regexp.MustCompile(`no such host|lookup |resolver|unreachable|no route|timeout|deadline exceeded`)

// explained names the likely cause when no node could be reached. gRPC's own message becomes the second line.
func (e *Error) explained(options Options, hasReachedNode bool) *Error {
	const wrongPort = "Either this is not the gRPC port (9090 by default; 8080 is REST), or the node "
	hint := wrongPort + "requires TLS: set the TLS option."
	switch proxy := proxyVariable(options.Addresses); {
	case hasReachedNode && !strings.Contains(e.Message, "certificate"):
		// The addresses and options worked before, but a certificate can expire.
		hint = "This client has reached the cluster before, so check that its nodes are running and that the network is up."
	case proxy != "":
		hint = "gRPC uses the proxy in " + proxy + ": to connect directly, add the host to NO_PROXY."
	case strings.Contains(e.Message, "refused"):
		hint = `If you have a cluster, check that it is running. To start one for development, run "npx folio-numbers cluster".`
	case networkFailure.MatchString(e.Message):
		hint = "Check the address and the network."
	case strings.Contains(e.Message, "certificate"):
		hint = "A certificate was rejected: check the TLS option."
	case options.TLS != nil:
		hint = wrongPort + "does not use TLS: remove the TLS option."
	}
	hinted := *e
	hinted.Message = "No Folio node answers at " + strings.Join(options.Addresses, ", ") + ". " + hint + "\n" + e.Message
	return &hinted
}

// proxyVariable is the environment variable that makes gRPC use a proxy for one of the addresses, or "".
func proxyVariable(addresses []string) string {
	for _, address := range addresses {
		if proxy, _ := http.ProxyFromEnvironment(&http.Request{URL: &url.URL{Scheme: "https", Host: address}}); proxy != nil {
			return "HTTPS_PROXY"
		}
	}
	return ""
}
