package diff

import (
	"math"

	"github.com/zeebo/xxh3"

	"kafsck/internal/budget"
	"kafsck/internal/lists"
	"kafsck/replica"
)

// UndeletedValue is the last record of a key in one log, which a tombstone deletes in another. Both fields are offsets.
type UndeletedValue struct{ Value, Tombstone int64 }

// Undeleted finds the values that a log keeps because it lacks a tombstone that the witness has in a span. The log's own
// cleaner cannot cause that, because it removes a value before its tombstone. The result is in the order of the values,
// and covers at most about a million tombstones. The error is a failed read.
func Undeleted(log, witness Content, in replica.Span) (found []UndeletedValue, err error) {
	deleted := map[xxh3.Uint128]UndeletedValue{}
	err = eachKeyed(witness, in.From, func(e *entry) {
		delete(deleted, e.key)
		if e.null && e.offset < in.To && len(deleted) < budget.Scale(maxRevivedKeys) {
			deleted[e.key] = UndeletedValue{Value: -1, Tombstone: e.offset}
		}
	})
	if err != nil || len(deleted) == 0 {
		return nil, err
	}
	start, _ := log.Bounds()
	err = eachKeyed(log, start, func(e *entry) {
		u, isDeleted := deleted[e.key]
		if !isDeleted {
			return
		}
		u.Value = e.offset
		if e.null || e.offset >= u.Tombstone {
			u.Value = -1
		}
		deleted[e.key] = u
	})
	if err != nil {
		return nil, err
	}
	for _, u := range deleted {
		if u.Value >= 0 {
			found = append(found, u)
		}
	}
	lists.SortBy(found, func(u UndeletedValue) int64 { return u.Value })
	return found, nil
}

// eachKeyed visits the records from an offset on that replace the older ones of their key.
func eachKeyed(c Content, from int64, visit func(*entry)) error {
	aborted, err := FindAborted(c, from)
	if err != nil {
		return err
	}
	for e, err := range stream(c, from, math.MaxInt64) {
		if err != nil {
			return err
		}
		if e.hasKey && !e.control && !aborted.Holds(e.Block) {
			visit(e)
		}
	}
	return nil
}
