package model

import (
	"slices"

	"kafsck/internal/base/lists"
)

// PartialCount counts the committed transactions that a loss has left visible only in part.
type PartialCount struct {
	// Proven counts those that certainly lack records, and Possible the others.
	Proven, Possible int
	// Restorable counts those of Proven whose missing records are all in some copy.
	Restorable int
	// Untraced is set if the inputs do not list all transactions from the time of the loss.
	Untraced bool
}

// LastRewind returns the time in which a partition last went on from a log that may lack its end: from the last sign of
// the old leader until the election. It is zero if the cluster state shows none, and while a crash is pending.
func (p *Partition) LastRewind() (period Period) {
	if p.PendingCrash() != nil {
		return period
	}
	crash := lists.LastOrNil(p.Crashes)
	if crash != nil {
		period = Period{crash.FirstMs(), crash.TimeMs}
	}
	for i, c := range slices.Backward(p.Changes) {
		endsCrash := crash != nil && c.LeaderEpoch == crash.LeaderEpoch
		if !c.Unclean || c.TimeMs <= period.ToMs || endsCrash {
			continue
		}
		for i > 0 && p.Changes[i-1].Leader < 0 {
			i--
		}
		return Period{p.Changes[i].TimeMs, c.TimeMs}
	}
	return period
}
