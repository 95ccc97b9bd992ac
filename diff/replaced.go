package diff

import (
	"github.com/zeebo/xxh3"

	"kafsck/internal/budget"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// ReplacedByAborted returns the offsets in a span at which the holder has a record whose key a later, aborted record of the log
// has in that span. It covers at most about a million keys. The error is a failed read.
func ReplacedByAborted(log, holder Content, in replica.Span) (found []replica.Span, err error) {
	aborted, err := FindAborted(log, in.From)
	if err != nil || len(aborted) == 0 {
		return nil, err
	}
	latest := map[xxh3.Uint128]int64{}
	for e, err := range stream(log, in.From, in.To) {
		if err != nil {
			return nil, err
		}
		isAborted := e.hasKey && !e.control && aborted.Holds(e.Block)
		if isAborted && len(latest) < budget.Scale(maxRevivedKeys) {
			latest[e.key] = e.offset
		}
	}
	if len(latest) == 0 {
		return nil, nil
	}
	for e, err := range stream(holder, in.From, in.To) {
		if err != nil {
			return nil, err
		}
		if e.hasKey && !e.control && e.offset < latest[e.key] {
			found = spans.Append(found, replica.Span{From: e.offset, To: e.offset + 1})
		}
	}
	return found, nil
}
