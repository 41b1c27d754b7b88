package folio

import (
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func TestOnlyARejectionProvesAFailure(t *testing.T) {
	for _, one := range []struct {
		status  codes.Code
		message string
		want    Code
	}{
		{codes.ResourceExhausted, "stream terminated by RST_STREAM with error code: ENHANCE_YOUR_CALM", OutcomeUnknown},
		{codes.PermissionDenied, "stream terminated by RST_STREAM with error code: INADEQUATE_SECURITY", OutcomeUnknown},
		{codes.ResourceExhausted, "Received message larger than max (2000000 vs 1048576)", PayloadTooLarge},
		{codes.ResourceExhausted, "Received message larger than max (1752460652 vs 67108864)", OutcomeUnknown},
		{codes.Unimplemented, `grpc: Decompressor is not installed for grpc-encoding "br"`, OutcomeUnknown},
		{codes.Unavailable, "closing transport due to: EOF, received prior goaway: code: REFUSED_STREAM", OutcomeUnknown},
		{codes.Unavailable, "stream terminated by RST_STREAM with error code: REFUSED_STREAM", NotExecuted},
		{codes.Unimplemented, "The server does not implement the method GetNext", NotFound},
		{codes.Unimplemented, "Not Found: HTTP status code 404; transport: missing content-type field", NotFound},
		{codes.PermissionDenied, "access denied", Forbidden},
	} {
		if got := failureOf(status.Error(one.status, one.message), true, "node", "request").Code; got != one.want {
			t.Errorf("%s: got %s, want %s", one.message, got, one.want)
		}
	}
}
