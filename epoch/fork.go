package epoch

import (
	"math"
	"slices"

	"kafsck/internal/lists"
)

// Fork says whether two logs have diverged, and where. Offset may lie below the first batch of either log.
type Fork struct {
	Meeting
	// Follower is the log that would follow the other one: 0 or 1.
	Follower int
	// Truncates is set if the follower would drop its records from Offset on. Before Kafka 2.0, logs could diverge and
	// then continue in one epoch, which no follower notices.
	Truncates bool
	// ByCheckpoints is set if no batch contradicts the other log. A replica that has fetched from a compacted log also
	// lacks the entries of the epochs that the cleaner had emptied.
	ByCheckpoints bool
}

// FindFork applies [Relate] to two logs in either order. Unless one of them leads, the one with the older epoch follows.
func FindFork(a, b Log) Fork {
	f := Fork{Meeting: Meet(a.Batches, b.Batches)}
	logs := [2]Log{a, b}
	if follows(b, a) {
		f.Follower = 1
	}
	follower := logs[f.Follower].Written()
	leader := logs[1-f.Follower]
	if len(follower.Batches) == 0 || Relate(follower, leader).Kind != Diverged {
		return f
	}
	logs[f.Follower] = follower
	common := lastCommonEpoch(follower.History(), leader.History())
	found := firstConflict(logs, common, Log.extents)
	proved := firstConflict(logs, common, func(l Log) Lineage { return l.Batches })
	isLonger := leader.Leads && end(follower.Batches) > leader.End
	f.ByCheckpoints = found.Parted && !proved.Parted && !isLonger
	if isLonger && !found.Parted {
		found = Meeting{Epoch: common, Offset: leader.End, Parted: true, Epochs: [2]int32{-1, -1}}
		found.Epochs[f.Follower] = follower.Batches.atOrAfter(leader.End)
	}
	if found.Parted && (!f.Parted || found.Offset <= f.Offset) {
		found.Overlap = f.Overlap
		f.Meeting = found
		f.Truncates = true
	}
	return f
}

// follows reports whether a log would fetch from another, and not the reverse.
func follows(log, other Log) bool {
	if log.Leads != other.Leads {
		return other.Leads
	}
	mine := log.History().Latest()
	theirs := other.History().Latest()
	return mine < theirs || (mine == theirs && log.End < other.End)
}

// Written returns the log without the epochs that begin at or after its end, which a follower forgets.
func (l Log) Written() Log {
	l.Checkpoint = Load(l.Checkpoint).TruncateFromEnd(l.End)
	return l
}

// Extended returns the log with each epoch reaching up to the next one, as it does in Kafka's truncation.
func (l Log) Extended() Log {
	l.Batches = slices.DeleteFunc(slices.Clone(l.extents()), func(r Range) bool { return r.From >= r.To })
	return l
}

// extents returns the offsets of each epoch. Only a checkpoint shows where an epoch ended whose last batches are gone.
func (l Log) extents() (extents Lineage) {
	if len(l.Checkpoint) == 0 {
		return l.Batches
	}
	for _, e := range l.History() {
		if last := lists.LastOrNil(extents); last != nil {
			last.To = e.StartOffset
		}
		extents = append(extents, Range{Epoch: e.Epoch, From: e.StartOffset, To: max(l.End, e.StartOffset)})
	}
	return extents
}

func lastCommonEpoch(a, b Cache) int32 {
	for _, e := range slices.Backward(a) {
		if _, found := search(b, e.Epoch); found {
			return e.Epoch
		}
	}
	return -1
}

// firstConflict finds the lowest offset at which an epoch after the common one begins in one log, although an older
// epoch lasts beyond that offset in the other.
func firstConflict(logs [2]Log, common int32, rangesOf func(Log) Lineage) Meeting {
	m := Meeting{Epoch: common, Offset: math.MaxInt64}
	for side, l := range logs {
		others := rangesOf(logs[1-side])
		for _, e := range l.History() {
			for len(others) > 0 && others[0].To <= e.StartOffset {
				others = others[1:]
			}
			if len(others) == 0 || e.StartOffset >= m.Offset {
				break
			}
			if there := others[0].Epoch; e.Epoch > max(common, there) && there >= 0 {
				m.Parted = true
				m.Offset = e.StartOffset
				m.Epochs[side] = e.Epoch
				m.Epochs[1-side] = there
			}
		}
	}
	return m
}

// atOrAfter returns the epoch of the first batch that ends after an offset. There must be one.
func (l Lineage) atOrAfter(offset int64) int32 {
	r, _ := lists.Find(l, func(r Range) bool { return r.To > offset })
	return r.Epoch
}
