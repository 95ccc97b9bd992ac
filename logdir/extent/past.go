package extent

import "kafsck/logdir"

// Past says which offsets a copy once had and has no more, by the names of its segments, its indexes, its producer snapshots
// and its checkpoints. It leaves out what Kafka itself may have removed.
type Past struct {
	// Removed are the offsets below the first segment whose indexes remain. It is nil if there are none.
	Removed *Missing
	// Emptied are the offsets of closed segments without a byte, without their end or without their .log, in ascending order. It
	// leaves out those between two batches of a log without compaction, which that log reports as a gap.
	Emptied []Missing
	// Marks are the offsets above the log end that the log had reached.
	Marks []Mark
}

// Missing is a range of offsets [From, To) whose batches are gone.
type Missing struct {
	From, To int64
	// Proofs are the files that show it. There is at least one.
	Proofs []*logdir.File
	// MayBeSparse is set if the cleaner may have emptied some of the offsets before.
	MayBeSparse bool
}

// HasLog reports whether the proofs begin with an empty or shortened .log, and not with an index that has none.
func (m Missing) HasLog() bool { return m.Proofs[0].Kind == logdir.KindLog }

// Mark is an offset that a file names.
type Mark struct {
	Kind   MarkKind
	Offset int64
	File   *logdir.File
	Epoch  int32 // that of an EpochStart
}

// MarkKind says what names an offset.
type MarkKind uint8

// The kinds of marks. Only a high watermark shows that the records below it were committed.
const (
	HighWatermark MarkKind = iota
	RecoveryPoint
	EpochStart
	SegmentFile // a producer snapshot, or an index without a .log
)

// Holes returns Removed and Emptied, in ascending order.
func (p Past) Holes() []Missing {
	if p.Removed == nil {
		return p.Emptied
	}
	return append([]Missing{*p.Removed}, p.Emptied...)
}

// Reached returns the highest offset of Marks, or 0.
func (p Past) Reached() (offset int64) {
	for _, m := range p.Marks {
		offset = max(offset, m.Offset)
	}
	return offset
}
