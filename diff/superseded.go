package diff

import (
	"maps"

	"github.com/zeebo/xxh3"

	"kafsck/batch"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// Superseded reports whether two compacted logs both have a later value for every key that either has in [from, to).
// Compaction then removes whatever differs there. It is false if a record cannot be read, or belongs to a transaction.
func Superseded(a, b Content, from, to int64) bool {
	const maxKeys = 1 << 16
	keys := map[xxh3.Uint128]bool{}
	for _, c := range []Content{a, b} {
		for e, err := range stream(c, from, to) {
			if err != nil || !isPlainValue(e) || len(keys) >= maxKeys {
				return false
			}
			keys[e.key] = true
		}
	}
	return len(keys) > 0 && hasAll(a, to, maps.Clone(keys)) && hasAll(b, to, keys)
}

// hasAll reports whether a log has each of the keys from an offset on. It removes those that it finds.
func hasAll(c Content, from int64, keys map[xxh3.Uint128]bool) bool {
	_, end := c.Bounds()
	for e, err := range stream(c, from, end) {
		if err != nil {
			return false
		}
		if isPlainValue(e) {
			delete(keys, e.key)
		}
		if len(keys) == 0 {
			return true
		}
	}
	return false
}

// isPlainValue reports whether a record replaces the older ones of its key, whatever follows it.
func isPlainValue(e *entry) bool { return e.hasKey && !e.opaque && !e.Attributes.Transactional() }

// MayLackKeys reports whether some batches of another replica have a key in the gaps of a compacted log, and that log has no later
// record of it. A tombstone counts only beside an older value. That is a reason to compare the logs, and no proof: the key may have
// been deleted later, or its transaction aborted. gaps ascend.
func MayLackKeys(c Content, gaps []replica.Span, batches []batch.View) bool {
	type last struct {
		offset int64
		// isValue is about that record, and hasValue about the log's last one before it.
		isValue, hasValue bool
	}
	keys := map[xxh3.Uint128]last{}
	from, end := c.Bounds()
	hasTombstone := false
	d := batch.NewDecompressor(maxBatchBytes)
	for _, b := range batches {
		for r, err := range b.Records(d) {
			switch {
			case err != nil, b.Attributes.Control(), r.Key == nil:
			case spans.OverlapsSorted(gaps, r.Offset, r.Offset+1):
				keys[hashField(r.Key)] = last{offset: r.Offset, isValue: r.Value != nil}
				hasTombstone = hasTombstone || r.Value == nil
			}
		}
	}
	if len(keys) == 0 {
		return false
	}
	if !hasTombstone {
		from = gaps[0].To
	}
	for e, err := range stream(c, from, end) {
		if err != nil || len(keys) == 0 {
			return false
		}
		switch k, isInGap := keys[e.key]; {
		case !isInGap, e.opaque, e.control:
		case e.offset > k.offset:
			delete(keys, e.key)
		default:
			k.hasValue = !e.null
			keys[e.key] = k
		}
	}
	for _, k := range keys {
		if k.isValue || k.hasValue {
			return true
		}
	}
	return false
}
