package model

import "slices"

// SettledByKnown marks a crash that a file of --known lists.
const SettledByKnown = "known"

// Known is the part of a partition's results that the files of --known list. It has been taken
// out of the other fields of the Partition, so it sets no exit bit.
type Known struct {
	Losses []KnownLoss
	// Undetermined are ranges as in Partition.Undetermined.
	Undetermined []Undetermined
	// Unsettled says that the partition still cannot be judged, or still has no leader, as listed.
	Unsettled bool
	// Elections are the leader epochs of the unclean elections that the files account for.
	Elections []int32
}

// KnownState says what became of a known loss.
type KnownState string

// The states, as in JSON.
const (
	// KnownRestored means that kafsck-restore has put records of the loss back.
	KnownRestored KnownState = "restored"
	// KnownListed means that a file lists the loss, and no records were put back.
	KnownListed KnownState = "known"
	// KnownHarmless means that these inputs cannot rule out a loss at an election, and an earlier
	// run had found none there; or that the records were never committed.
	KnownHarmless KnownState = "harmless"
)

// KnownLoss is a loss that a file lists.
type KnownLoss struct {
	Loss  Loss
	State KnownState
	File  string
	// Restored is the number of records that the file says are in the log again. Where several
	// losses belong to one range of the file, the first one has them all.
	Restored int64
}

// LeaderEpoch returns the newest leader epoch in the metadata, or nil without any. It tells a later
// run which elections this one has seen.
func (p *Partition) LeaderEpoch() *int32 {
	if len(p.Changes) == 0 {
		return nil
	}
	return &p.Changes[len(p.Changes)-1].LeaderEpoch
}

// AllLosses returns Losses together with the known ones.
func (p *Partition) AllLosses() []Loss {
	all := slices.Clip(p.Losses)
	for i := range p.Known.Losses {
		if k := &p.Known.Losses[i]; k.State != KnownHarmless {
			all = append(all, k.Loss)
		}
	}
	return all
}

// OnlyKnownLosses reports whether the files of --known account for something in p, and no other loss counts.
func (p *Partition) OnlyKnownLosses() bool {
	listed := len(p.Known.Losses)+len(p.Known.Elections) > 0 || slices.ContainsFunc(p.Crashes, func(c Crash) bool { return c.SettledBy == SettledByKnown })
	return listed && p.OpenCrash() == nil && !slices.ContainsFunc(p.Losses, func(l Loss) bool { return l.Counts() })
}
