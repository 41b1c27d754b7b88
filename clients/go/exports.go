package folio

import (
	"context"

	"folio-numbers/folio/sequentialid"
)

// Records iterates over JSON records, like Events. Written one per line, they form a file that `folio verify`
// checks.
type Records struct {
	stream[*sequentialid.ExportRecordsResponse, string]
	record string
}

// ExportRecords returns every record of a sequence up to now, oldest first. The caller must call Close.
func (c *Client) ExportRecords(ctx context.Context, prefix string, options ExportOptions) *Records {
	request := exportRecordsRequest(prefix, options)
	records := &Records{}
	records.begin(ctx, c, request)
	records.ask = func(ctx context.Context, node nodeClient) (receiver[*sequentialid.ExportRecordsResponse], error) {
		return node.ExportRecords(ctx, request)
	}
	records.read = func(response *sequentialid.ExportRecordsResponse) []string {
		request.After = response.GetNext()
		records.isOver = request.After == ""
		return response.GetRecords()
	}
	return records
}

// Next waits for the next record. It returns false at the end or after an error: check Err.
func (r *Records) Next() (there bool) {
	r.record, there = r.next()
	return there
}

// Record returns the current record.
func (r *Records) Record() string { return r.record }
