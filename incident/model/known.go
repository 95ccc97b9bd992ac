package model

import (
	"slices"

	"kafsck/internal/lists"
	"kafsck/replica"
)

// SettledByKnown is the Crash.SettledBy of a crash that a --known file lists.
const SettledByKnown = "known"

// Known holds those results of a partition that a --known file lists. They have been removed from the other fields
// of the Partition, so they do not affect the exit code.
type Known struct {
	Losses []KnownLoss
	// Undetermined holds the ranges that were removed from Partition.Undetermined.
	Undetermined []Undetermined
	// Unsettled is set if a file lists the partition as undetermined or leaderless, and that is still the case.
	Unsettled bool
	// Elections are the leader epochs of the unclean elections that the files account for.
	Elections []int32
	// Superseded are the offsets of the conflicts that were removed from Partition.Divergences; see Divergence.Superseded.
	Superseded []replica.Span
}

// KnownState says what became of a known loss.
type KnownState string

// The values of KnownState. They appear in JSON output.
const (
	// KnownRestored means that kafsck-restore has put records of the loss back.
	KnownRestored KnownState = "restored"
	// KnownListed means that a file lists the loss, and no records were put back.
	KnownListed KnownState = "known"
	// KnownHarmless means that an earlier run found no loss at this election, although the present inputs cannot
	// rule out a loss. The value is also used for records that were never committed.
	KnownHarmless KnownState = "harmless"
)

// KnownLoss is a loss that a --known file lists.
type KnownLoss struct {
	Loss  Loss
	State KnownState
	File  string
	// Past is set if the loss belongs to an earlier incident, whose folder is closed.
	Past bool
	// Restored is the number of records that were put back, according to the file. If one range in the file covers
	// several losses, the first of them carries the full count.
	Restored int64
}

// LeaderEpoch returns the partition's newest leader epoch in the cluster state, or nil if there is none. A later
// run uses it to find out which elections this run has already seen.
func (p *Partition) LeaderEpoch() *int32 {
	if len(p.Changes) == 0 {
		return nil
	}
	return &lists.LastOrNil(p.Changes).LeaderEpoch
}

// AllLosses returns Losses together with the known ones.
func (p *Partition) AllLosses() []Loss {
	all := slices.Clip(p.Losses)
	for k := range lists.Pointers(p.Known.Losses) {
		if k.State != KnownHarmless {
			all = append(all, k.Loss)
		}
	}
	return all
}

// OnlyKnownLosses reports whether a --known file lists a result for p, and p has no further loss of records that
// may have been committed.
func (p *Partition) OnlyKnownLosses() bool {
	listed := len(p.Known.Losses)+len(p.Known.Elections) > 0 || slices.ContainsFunc(p.Crashes, func(c Crash) bool { return c.SettledBy == SettledByKnown })
	return listed && p.OpenCrash() == nil && !AnyCounts(p.Losses)
}
