package diff

import (
	"math"

	"github.com/zeebo/xxh3"

	"kafsck/batch"
	"kafsck/replica"
)

// resentTail collects records that may be retries of a log's own unreplicated tail. Once the log has compacted that
// tail, nothing is left to match them with. They then count as compacted rather than lost, provided that the log has a
// later record with the same key. That record must not be older by its timestamp, because a retry keeps its own.
type resentTail struct {
	window  replica.ResendWindow
	records []resentRecord
}

type resentRecord struct {
	key      xxh3.Uint128
	offset   int64
	producer int64 // -1 outside a transaction
	// createdMs is the newest timestamp in its batch. It is the lowest value if the broker has set the timestamps.
	createdMs int64
}

// add takes a record that log lacks if log is still in an older epoch there, and its batch can be a
// resent one.
func (t *resentTail) add(log Content, e *entry) bool {
	b := e.Block
	if own := log.Cache().EpochFor(e.offset); own < 0 || own >= b.Epoch || explained(e) {
		return false
	}
	if t.window == nil {
		t.window = replica.ResendWindow{}
	}
	if !t.window.Add(b) {
		return false
	}
	r := resentRecord{e.key, e.offset, -1, b.MaxTimestamp}
	if b.Attributes.TimestampType() == batch.LogAppendTime {
		r.createdMs = math.MinInt64
	}
	if b.Attributes.Transactional() {
		r.producer = b.ProducerID
	}
	t.records = append(t.records, r)
	return true
}

// notCleaned returns the records whose absence from log its own compaction does not explain.
func (t *resentTail) notCleaned(log Content) ([]Gone, error) {
	if len(t.records) == 0 {
		return nil, nil
	}
	from := t.records[0].offset
	aborted, err := FindAborted(log, from)
	if err != nil {
		return nil, err
	}
	type place struct{ offset, timeMs int64 }
	newest := make(map[xxh3.Uint128]place, len(t.records))
	for _, r := range t.records {
		newest[r.key] = place{offset: -1}
	}
	for e, err := range stream(log, from, math.MaxInt64) {
		if err != nil {
			return nil, err
		}
		if at, wanted := newest[e.key]; wanted && e.hasKey && !e.control && e.offset > at.offset && !aborted.Holds(e.Block) {
			newest[e.key] = place{e.offset, e.MaxTimestamp}
		}
	}
	var out []Gone
	for _, r := range t.records {
		if at := newest[r.key]; (at.offset <= r.offset || at.timeMs < r.createdMs) && !aborted.covers(r.producer, r.offset) {
			out = appendGone(out, Gone{From: r.offset, To: r.offset + 1, Reason: Other})
		}
	}
	return out, nil
}
