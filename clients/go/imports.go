package folio

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"

	"folio-numbers/folio/sequentialid"
)

// numbersPerCall is the maximum that a node accepts in one call.
const numbersPerCall = 1000

// OldNumber is a number that another system issued, or a consecutive range with one document or none.
type OldNumber struct {
	FullNumber string
	// Count is 1 to 1 000 000. Zero means 1.
	Count       int64
	DocumentRef string
	// DocumentDate is YYYY-MM-DD.
	DocumentDate string
}

// ImportNumbers imports numbers that another system issued (operators), ascending within each series. The series continue
// after them. A long list is sent in several calls. After a failure, send the whole list again: nothing is imported
// twice.
func (c *Client) ImportNumbers(
	ctx context.Context, prefix string, numbers []OldNumber, options ImportOptions,
) (ImportedNumbers, error) {
	imported := ImportedNumbers{}
	for from := 0; from == 0 || from < len(numbers); from += numbersPerCall {
		to := from + numbersPerCall
		if to > len(numbers) {
			to = len(numbers)
		}
		request := importRequest(prefix, numbers[from:to], imported.behind(options), options)
		more, err := run(
			ctx, c, call{repeatability: read}, request, sequentialid.SequentialIDServiceClient.ImportNumbers, importedNumbersOf,
		)
		if err != nil {
			return ImportedNumbers{}, withListIndex(from, err)
		}
		imported.add(more)
	}
	return imported, nil
}

// behind tells the next call of a dry run where the earlier ones ended, since they wrote nothing.
func (i *ImportedNumbers) behind(options ImportOptions) (numbers []string) {
	if options.DryRun {
		for _, one := range i.Series {
			numbers = append(numbers, one.LastFullNumber)
		}
	}
	return numbers
}

func (i *ImportedNumbers) add(more ImportedNumbers) {
	i.TakenOver += more.TakenOver
	i.Repeated += more.Repeated
next:
	for _, one := range more.Series {
		for index := range i.Series {
			before := &i.Series[index]
			if before.Period == one.Period && before.ScopeKey == one.ScopeKey {
				before.LastFullNumber = one.LastFullNumber
				before.Count += one.Count
				before.Missing += one.Missing
				continue next
			}
		}
		i.Series = append(i.Series, one)
	}
}

var indexPattern = regexp.MustCompile(`^numbers/(\d+)`)

// withListIndex turns an index within one call into the index within the whole list.
func withListIndex(from int, err error) error {
	var failure *Error
	if from == 0 || !errors.As(err, &failure) {
		return err
	}
	inList := func(text string) string {
		return indexPattern.ReplaceAllStringFunc(text, func(found string) string {
			index, _ := strconv.Atoi(indexPattern.FindStringSubmatch(found)[1])
			return fmt.Sprintf("numbers/%d", from+index)
		})
	}
	adjusted := *failure
	adjusted.Message, adjusted.Field = inList(failure.Message), inList(failure.Field)
	return &adjusted
}

func importRequest(
	prefix string, numbers []OldNumber, behind []string, options ImportOptions,
) *sequentialid.ImportNumbersRequest {
	request := &sequentialid.ImportNumbersRequest{
		Prefix:        prefix,
		Behind:        behind,
		Reason:        options.Reason,
		DryRun:        options.DryRun,
		ClientId:      options.ClientID,
		CorrelationId: options.CorrelationID,
		GeneratedBy:   options.GeneratedBy,
	}
	for _, one := range numbers {
		old := &sequentialid.OldNumber{
			FullNumber:   one.FullNumber,
			DocumentRef:  one.DocumentRef,
			DocumentDate: one.DocumentDate,
		}
		if one.Count != 0 {
			old.Count = Ptr(one.Count)
		}
		request.Numbers = append(request.Numbers, old)
	}
	return request
}
