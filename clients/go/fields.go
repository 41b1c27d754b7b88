package folio

import "folio-numbers/folio/sequentialid"

// Helpers that convert between protobuf messages and the callers' types.

func each[Message, Record any](messages []Message, record func(Message) Record) []Record {
	records := make([]Record, 0, len(messages))
	for _, message := range messages {
		records = append(records, record(message))
	}
	return records
}

func pointed[Message, Record any](message *Message, record func(*Message) Record) *Record {
	if message == nil {
		return nil
	}
	made := record(message)
	return &made
}

func valueOr[Value any](value *Value, otherwise Value) Value {
	if value == nil {
		return otherwise
	}
	return *value
}

func firstText(texts ...string) string {
	for _, text := range texts {
		if text != "" {
			return text
		}
	}
	return ""
}

// A nil slice leaves the ranges unchanged, and an empty one removes them.
func toGrantedRanges(ranges []GrantedRange) *sequentialid.GrantedRanges {
	if ranges == nil {
		return nil
	}
	return &sequentialid.GrantedRanges{Items: each(ranges, func(one GrantedRange) *sequentialid.GrantedRange {
		return &sequentialid.GrantedRange{Start: one.Start, Maximum: one.Maximum, ValidFrom: one.ValidFrom, ValidUntil: one.ValidUntil}
	})}
}
