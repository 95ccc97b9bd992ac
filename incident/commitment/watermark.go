package commitment

import (
	"fmt"
	"slices"
	"time"

	"kafsck/internal/lists"
	"kafsck/internal/spans"
)

// Span is a range of offsets [From, To).
type Span struct{ From, To int64 }

// HighWatermark uses a line of replication-offset-checkpoint as evidence. The records that this replica holds below it
// were committed, because a follower adopts the leader's watermark, limited to its own log end (Partition.scala).
//
// The file has no epoch, and may be older than a truncation or an election. It therefore proves nothing about epochs
// that began after it was written. Nor does it prove the offsets in Silent. There, another log that shares a later
// epoch with this replica has different records, and the watermark may refer to those.
type HighWatermark struct {
	Copy   int // the copy that the checkpoint describes
	Broker int32
	Value  int64
	Source string
	FileTime
	Silent []Span
}

// FileTime says when a checkpoint file was written, and when the epochs of its log began.
type FileTime struct {
	// WrittenMs is the earliest time at which the file can have been written. It is valid only if Dated is set.
	WrittenMs int64
	Dated     bool
	// Began gives the start of each epoch in milliseconds: its election in the metadata, or else its first batch.
	Began map[int32]int64
}

// before reports whether the file was written before an epoch began. It then proves nothing about that epoch.
func (t *FileTime) before(e int32) bool {
	began, ok := t.Began[e]
	return ok && began >= 0 && t.Dated && began > t.WrittenMs
}

// Cuts implements Witness.
func (w *HighWatermark) Cuts(from, to int64) []int64 {
	out := appendInside(nil, from, to, w.Value)
	for _, s := range w.Silent {
		out = appendInside(out, from, to, s.From, s.To)
	}
	return out
}

// Testify implements Witness.
func (w *HighWatermark) Testify(p *Piece) (Evidence, bool) {
	if p.To > w.Value || !slices.Contains(p.Copies, w.Copy) {
		return Evidence{}, false
	}
	if spans.Overlaps(w.Silent, p.From, p.To) || w.before(p.Epoch) {
		return Evidence{}, false
	}
	claim := fmt.Sprintf("broker %d has these records, and its checkpointed high watermark, %d, is above them", w.Broker, w.Value)
	if !w.Dated {
		claim += " (it is unknown when the file was written)"
	}
	return Evidence{Kind: HighWatermarkKind, Says: Yes, Claim: claim, Source: w.Source}, true
}

// LogStart uses the log start offset of a replica as evidence. Retention and DeleteRecords remove only records below
// the high watermark, so all earlier records of that replica's history were committed.
type LogStart struct {
	Broker int32
	Value  int64
	Source string
	// Sharing lists the copies that have a batch at or above Value in common with this replica, and so have the same
	// history.
	Sharing []int
}

// Cuts implements Witness.
func (w *LogStart) Cuts(from, to int64) []int64 { return appendInside(nil, from, to, w.Value) }

// Testify implements Witness.
func (w *LogStart) Testify(p *Piece) (Evidence, bool) {
	if p.To > w.Value || !lists.ContainsAny(p.Copies, w.Sharing) {
		return Evidence{}, false
	}
	return Evidence{Kind: LogStartKind, Says: Yes, Source: w.Source,
		Claim: fmt.Sprintf("broker %d had already deleted them (its log starts at %d), and Kafka deletes only committed records from the start of a log", w.Broker, w.Value)}, true
}

// utc prints a millisecond timestamp for claims.
func utc(ms int64) string { return time.UnixMilli(ms).UTC().Format("2006-01-02 15:04:05.000Z") }
