package diff

import (
	"kafsck/epoch"
	"kafsck/internal/lists"
)

// Kind names how two copies differ.
type Kind string

// The kinds of divergence; see docs/reference/json.md for what each means to a user.
const (
	Behind            Kind = "behind"              // the shorter side is a follower, which is normal
	LeaderBehind      Kind = "leader-behind"       // the shorter side is the leader
	EpochFork         Kind = "epoch-fork"          // other epochs at the same offsets: an election explains it
	ContentFork       Kind = "content-fork"        // different records, in logs that have no epochs
	SameEpochConflict Kind = "same-epoch-conflict" // different records in the same epoch, which Kafka does not notice
	MissingRange      Kind = "missing-range"       // one side has a hole
	Damaged           Kind = "damaged"             // one side's bytes are damaged
	RecordLoss        Kind = "record-loss"         // compacted topic: the latest value of a key is gone on one side
	Compaction        Kind = "compaction"          // legitimate difference of cleaning schedules
	// Pair does not return these three, because they need the cluster's history.
	LogStart        Kind = "log-start"        // one side begins later, and neither lag nor retention explains that
	MissedTombstone Kind = "missed-tombstone" // one side keeps values whose tombstones it never got
	MissedMarker    Kind = "missed-marker"    // one side never got the marker of a transaction
)

// Side is one copy's part of a divergence.
type Side struct {
	Index  int   // 0 or 1: which of the two copies
	From   int64 // inclusive
	To     int64 // exclusive; equal to From if this side has no records there
	Epochs []int32
}

// Divergence is one range in which two copies differ.
type Divergence struct {
	Kind      Kind
	From, To  int64  // [From, To); To is the greatest end of the sides
	CommonEnd int64  // both copies are equal below this offset
	EqualFrom *int64 // the copies are equal again from this offset on
	Sides     [2]Side
	Bad       int // the index of the side that is damaged or lacks records; -1 for neither or both
	// CopiedLater marks records that are only in the copy taken later.
	CopiedLater bool
	// Fork says where the leader epochs diverge, in the first divergence that this explains. It lies below
	// From if compaction or retention has removed the first records after it. [Pair] leaves it and Count to its caller.
	Fork  *epoch.Meeting
	Count *Count
}

// Count has the number of records that each side of a divergence has, and the other lacks.
type Count struct {
	Records   [2]int64
	Estimated bool // each offset was counted as a record
}

// Start returns the first offset at which the copies are known to differ, even if neither has a record there any more.
func (d *Divergence) Start() int64 {
	if d.Fork == nil {
		return d.From
	}
	return min(d.From, d.Fork.Offset)
}

// region gathers one stretch of differing blocks.
type region struct {
	kind   Kind
	bad    int
	from   int64
	ends   [2]int64 // the greatest end of each side, or from if that side has no block
	seen   [2]bool
	epochs [2][]int32
}

func newRegion(kind Kind, bad int, from int64) *region {
	return &region{kind: kind, bad: bad, from: from, ends: [2]int64{from, from}}
}

func (r *region) add(side int, end int64, epochs []int32) {
	r.ends[side] = max(r.ends[side], end)
	r.seen[side] = true
	for _, e := range epochs {
		if e >= 0 {
			r.epochs[side] = lists.AppendNew(r.epochs[side], e)
		}
	}
}

func (r *region) end() int64 { return max(r.ends[0], r.ends[1]) }

func (r *region) divergence() Divergence {
	d := Divergence{Kind: r.kind, From: r.from, To: r.end(), CommonEnd: r.from, Bad: r.bad}
	for i := range d.Sides {
		d.Sides[i] = Side{Index: i, From: r.from, To: r.ends[i], Epochs: r.epochs[i]}
		if d.Sides[i].Epochs == nil {
			d.Sides[i].Epochs = []int32{}
		}
	}
	return d
}
