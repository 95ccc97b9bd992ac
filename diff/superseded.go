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

// LacksLatestValue reports whether some batches of another replica have a value in the gaps of a compacted log, and neither has a
// later record of its key. It is false if a record cannot be read. The cleaner removes aborted records without a later one, so
// those of transactions prove nothing.
func LacksLatestValue(c Content, gaps []replica.Span, batches []batch.View) bool {
	latest := map[xxh3.Uint128]int64{}
	d := batch.NewDecompressor(maxBatchBytes)
	for _, b := range batches {
		for r, err := range b.Records(d) {
			if err != nil {
				return false
			}
			isValue := r.Key != nil && r.Value != nil && !b.Attributes.Transactional()
			if isValue && spans.Overlaps(gaps, r.Offset, r.Offset+1) {
				latest[hashField(r.Key)] = r.Offset
			} else {
				delete(latest, hashField(r.Key))
			}
		}
	}
	if len(latest) == 0 {
		return false
	}
	_, end := c.Bounds()
	for e, err := range stream(c, gaps[0].To, end) {
		if err != nil || e.opaque {
			return false
		}
		if e.offset > latest[e.key] {
			delete(latest, e.key)
		}
		if len(latest) == 0 {
			return false
		}
	}
	return true
}
