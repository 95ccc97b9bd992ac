// Package watch defines the interface between the walk over a log and the checks that run during it.
package watch

import (
	"kafsck/batch"
	"kafsck/logdir"
)

// Watcher receives the batches of a log in file order. For each segment the walk calls Begin, then Batch or
// Message for each intact batch, then End. A method returns an error only if a read fails, and the error
// stops the walk.
//
// Headers are passed as they are stored, without corrections. Damaged bytes are not passed at all. A watcher
// recognizes damage when a batch does not start at the position where the previous one ended.
type Watcher interface {
	// Begin starts the segment with this index.
	Begin(seg int) error
	// Batch receives a format 2 batch. h and raw are valid only during the call. raw is nil if the batch
	// is larger than segment.MaxRaw.
	Batch(position int64, h *batch.Header, raw []byte) error
	// Message receives a message of format 0 or 1. A compressed message counts as one.
	Message(position, size int64, h *batch.LegacyHeader) error
	// Skip announces bytes that a quick read leaves out. If they are an entire segment, Begin and End are not
	// called for it. That is never the case for the first or the last segment.
	Skip(u *logdir.UnreadRange) error
	// End finishes the segment with this index.
	End(seg int) error
}

// BulkWatcher is a Watcher that does not need to see every batch. Calling each watcher for a small batch
// costs more than the batch's CRC, so the walk summarizes the batches that no watcher needs.
type BulkWatcher interface {
	Watcher
	// NextNeeded says which batch the watcher must see next; the batches before that one may be summarized.
	// next is the base offset of the upcoming batch. The watcher must see the first batch that starts at or
	// after position, or that reaches offset. If both results are zero, it needs the very next batch.
	NextNeeded(next int64) (position, offset int64)
	// Bulk receives the summary of the batches that were not passed to Batch.
	Bulk(x *Bulk)
}

// Bulk summarizes consecutive intact batches. They have one leader epoch, no producer id, no gap between
// them, and a record for each offset.
type Bulk struct {
	Batches      int64
	LastPosition int64 // position of the last batch
	End          int64 // position after the last batch
	Next         int64 // offset after the last batch
	MaxTimestamp int64 // in ms
	LargestBatch int64 // in bytes
}
