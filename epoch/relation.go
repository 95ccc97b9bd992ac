package epoch

import (
	"math"
	"slices"

	"kafsck/internal/lists"
)

// Log is what one replica knows about its own leader epochs.
type Log struct {
	Batches    Lineage
	Checkpoint []Entry // leader-epoch-checkpoint, as stored or as loaded
	// End is the log end offset. If the last offsets before it have no intact batch, the checkpoint supplies their
	// epoch. Leave End at 0 to consider only the batches.
	End int64
	// Leads is set if the log is known to be the leader's, and to have ended at End. Its last epoch then ends there.
	Leads bool
}

// Kind says whether a log is part of the history of another.
type Kind uint8

const (
	// Shared means that no leader epoch contradicts the other log's history. The log may still be the longer one.
	Shared Kind = iota
	// Diverged means that the log has offsets which another leader wrote in the other log.
	Diverged
	// Unknown means that one of the logs has no leader epochs to compare, as with message formats 0 and 1.
	Unknown
)

// Relation says how far a log follows the history of another.
type Relation struct {
	Kind Kind
	// SharedEnd is the offset after the log's last offset that belongs to that history, or -1 if none does.
	SharedEnd int64
}

// Relate finds where a log leaves the history of another, by the rule that a follower uses to truncate (KIP-279).
// An epoch has one leader, and a leader assigns each offset once. Two logs that have the same epoch at an offset
// therefore have the same records up to that offset.
//
// Unless the other log leads, its last epoch has no end, because its leader may have written more than this copy has.
func Relate(log, other Log) Relation {
	own, history := log.ranges(), other.History()
	if len(own) == 0 {
		return Relation{Shared, -1}
	}
	last := lists.Last(own)
	// The batches are compared first, since History leaves out epochs that go backwards, as they can before Kafka 2.0.
	if last.Epoch >= 0 && other.Batches.At(last.To-1) == last.Epoch {
		return Relation{Shared, last.To}
	}
	r := Relation{Shared, sharedEnd(own, history)}
	switch {
	case other.Leads && last.Epoch >= 0 && other.End < last.To:
		r = Relation{Diverged, min(r.SharedEnd, other.End)}
	case last.Epoch < 0 || len(history) == 0:
		r.Kind = Unknown
	case r.SharedEnd < last.To:
		r.Kind = Diverged
	}
	return r
}

func sharedEnd(own Lineage, history Cache) int64 {
	for _, r := range slices.Backward(own) {
		next, found := search(history, r.Epoch)
		if found {
			next++
		}
		end := int64(math.MaxInt64)
		if next < len(history) {
			end = history[next].StartOffset
		}
		// A history does not show the epochs before its first entry, which retention has removed. It shows only
		// that they ended before that entry begins.
		beforeHistory := next == 0 && len(history) > 0
		if r.From < end && (found || beforeHistory) {
			return min(r.To, end)
		}
	}
	return -1
}

// ranges returns the epochs of the batches, followed by the checkpoint's epoch for the last offsets if those have no
// intact batch.
func (l Log) ranges() Lineage {
	listed, covered := Load(l.Checkpoint).TruncateFromEnd(l.End), end(l.Batches)
	if covered >= l.End || len(listed) == 0 || listed.Latest() < l.Batches.Latest() {
		return l.Batches
	}
	last := lists.Last(listed)
	return slices.Clone(l.Batches).Add(last.Epoch, max(last.StartOffset, covered), l.End)
}

// History returns where each epoch of the log begins. The batches decide, and the checkpoint adds what fits between
// and after them: epochs whose batches were compacted away or lost in a crash, and an epoch without writes.
func (l Log) History() (history Cache) {
	listed, covered := Load(l.Checkpoint), int64(0)
	addListedBefore := func(epoch int32, offset int64) {
		for ; len(listed) > 0 && listed[0].Epoch <= epoch; listed = listed[1:] {
			if e := listed[0]; covered <= e.StartOffset && e.StartOffset < offset {
				history = history.assign(e.Epoch, e.StartOffset)
			}
		}
	}
	for _, r := range l.Batches {
		if r.Epoch > history.Latest() {
			addListedBefore(r.Epoch, r.From)
			history = history.assign(r.Epoch, r.From)
		}
		covered = max(covered, r.To)
	}
	addListedBefore(math.MaxInt32, math.MaxInt64)
	return history
}
