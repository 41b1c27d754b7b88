package folio

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"

	"folio-numbers/folio/sequentialid"
)

// numbersPerCall is as many as a call takes.
const numbersPerCall = 1000

// OldNumber is one that another system issued, or several in a row for the same document or for none.
type OldNumber struct {
	FullNumber string
	// Count is 1 to 1 000 000; 0 is 1.
	Count       int64
	DocumentRef string
	// DocumentDate is YYYY-MM-DD.
	DocumentDate string
}

// ImportNumbers takes over numbers that another system issued (operators), ascending within each series; they count on
// behind them. A list of any length is sent in several calls: whatever fails, send all of it again, and nothing is taken over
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
			return ImportedNumbers{}, placedIn(from, err)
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

var placeInCall = regexp.MustCompile(`^numbers/(\d+)`)

// placedIn names what is wrong by its place in the whole list: a node knows that in its call only.
func placedIn(from int, err error) error {
	var failure *Error
	if from == 0 || !errors.As(err, &failure) {
		return err
	}
	inList := func(text string) string {
		return placeInCall.ReplaceAllStringFunc(text, func(found string) string {
			place, _ := strconv.Atoi(placeInCall.FindStringSubmatch(found)[1])
			return fmt.Sprintf("numbers/%d", from+place)
		})
	}
	placed := *failure
	placed.Message, placed.Field = inList(failure.Message), inList(failure.Field)
	return &placed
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
