package verdict

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// An export from before a broker's start lacks the leader's log, so it is only a safety copy. Once the broker is in sync, its own
// replicas are those logs, and the ordinary rules judge the records that its files still show. This file finds the others.

// SafetyCopy is such an export that has not been restored.
type SafetyCopy struct {
	File string
	// OnlyHere are the partitions of which no later export can have all its lost records.
	OnlyHere []string
}

// weighExports sets SafetyCopies. The exports are in the order in which they were made.
func (a *Asked) weighExports(exports []Export) {
	if a.Survey == nil {
		return
	}
	replicas := map[string]AskedReplica{}
	for _, x := range a.Replicas {
		replicas[x.Name] = x
	}
	isWhole := a.IsInSync()
	later := Saved{}
	for _, x := range slices.Backward(exports) {
		safety := SafetyCopy{File: x.File}
		for _, lost := range x.Provisional {
			replica, isRead := replicas[lost.Partition]
			isLeftOut := isWhole
			if isRead {
				isLeftOut = !a.willShow(replica, lost)
			}
			if isLeftOut && later.Lacks(&lost.RecordRange) > 0 {
				safety.OnlyHere = lists.AppendNew(safety.OnlyHere, lost.Partition)
			}
		}
		if len(x.Provisional) > 0 && !x.Restored {
			a.SafetyCopies = append(a.SafetyCopies, safety)
		}
		later.Merge(x.Records)
	}
}

// willShow reports whether an export of the broker in sync has a lost range, unless that turns out to be no loss.
func (a *Asked) willShow(x AskedReplica, lost ProvisionalRange) bool {
	isOnItsWay := !a.IsLocked || (x.Outcome == model.AskedCatchingUp && x.State.StuckAt == nil)
	if isOnItsWay || !x.StandsForLeader {
		return isOnItsWay
	}
	shown := Saved{}
	for _, r := range x.Shown {
		shown.Of(lost.Partition, lost.TopicID).Add(r.Epoch, r.From, r.To)
	}
	// The files that proved the commit may be gone, and no export sends a tail.
	isTail := slices.ContainsFunc(x.Tail, func(l model.Loss) bool { return l.Overlaps(lost.From, lost.To) })
	return shown.Lacks(&lost.RecordRange) == 0 && !(lost.IsCommitted && isTail)
}

// OnlyInSafetyCopy returns the safety copies that have to be restored themselves.
func (a *Asked) OnlyInSafetyCopy() []SafetyCopy {
	return lists.Filter(a.SafetyCopies, func(x SafetyCopy) bool { return len(x.OnlyHere) > 0 })
}
