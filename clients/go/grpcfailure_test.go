package folio

import (
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func TestAResetStreamLeavesTheOutcomeUnknown(t *testing.T) {
	for _, one := range []struct {
		status  codes.Code
		message string
		want    Code
	}{
		{codes.ResourceExhausted, "stream terminated by RST_STREAM with error code: ENHANCE_YOUR_CALM", OutcomeUnknown},
		{codes.PermissionDenied, "stream terminated by RST_STREAM with error code: INADEQUATE_SECURITY", OutcomeUnknown},
		{codes.ResourceExhausted, "Received message larger than max (2000000 vs 1048576)", PayloadTooLarge},
		{codes.PermissionDenied, "access denied", Forbidden},
	} {
		if got := failureOf(status.Error(one.status, one.message), true, "node", "request").Code; got != one.want {
			t.Errorf("%s: got %s, want %s", one.message, got, one.want)
		}
	}
}
