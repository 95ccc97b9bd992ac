package report

import (
	"fmt"
	"time"

	"kafsck/incident"
	"kafsck/internal/base/words"
	"kafsck/internal/formats/wire"
)

// brokerID is a number where the id is known, else the folder's name.
type brokerID any

func brokerOf(b incident.BrokerRef) brokerID {
	if b.Known {
		return b.ID
	}
	return b.Name
}

// text is null for an empty string.
func text(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}

// atLeast0 is null for a negative number, which stands for unknown.
func atLeast0[N int32 | int64](n N) *N {
	if n < 0 {
		return nil
	}
	return &n
}

// orEmpty makes a nil list encode as [] instead of null.
func orEmpty[T any](list []T) []T { return append([]T{}, list...) }

func brokersOf(refs []incident.BrokerRef) []brokerID {
	ids := make([]brokerID, len(refs))
	for i, b := range refs {
		ids[i] = brokerOf(b)
	}
	return ids
}

// uuidText is null for the zero id.
func uuidText(id wire.UUID) *string { return text(words.If(id.IsZero(), "", id.String())) }

// timestamp gives milliseconds since 1970 as RFC 3339 and as they are; both null
// when negative. A year that RFC 3339 cannot write leaves the text null.
func timestamp(ms int64) (*string, *int64) {
	if ms < 0 {
		return nil, nil
	}
	t := time.UnixMilli(ms).UTC()
	if t.Year() > 9999 {
		return nil, &ms
	}
	s := t.Format("2006-01-02T15:04:05.000Z")
	return &s, &ms
}

func hex32(n uint32) string { return fmt.Sprintf("0x%08x", n) }
