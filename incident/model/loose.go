package model

import (
	"math"
	"slices"

	"kafsck/epoch"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica"
)

// MayBeUncopied is the reason why a log outside a log directory may end before offsets that its other files name.
const MayBeUncopied = "later segments may not have been copied"

// HasUnknownIdentity reports whether nothing proves which partition of the cluster the logs belong to.
func (p *Partition) HasUnknownIdentity() bool { return p.Assumed || p.Number < 0 }

// IsRelatedTo reports whether the names or a common batch show two copies to be of one partition.
func (c *Copy) IsRelatedTo(other *Copy) bool {
	return !slices.Contains(c.Unrelated, other.Index)
}

// IsBareCheckpoint reports whether a leader-epoch-checkpoint was given without any segment.
func (c *Copy) IsBareCheckpoint() bool {
	dir := c.Log.Partition
	return dir.IsLoose() && dir.EpochsFile != nil && len(c.Log.Segments) == 0
}

// UncopiedUpTo returns the highest offset that the checkpoint and the file names of a loose log show, and whether its
// segments end before that.
func (c *Copy) UncopiedUpTo() (offset int64, lacks bool) {
	l := c.Log
	if !l.Partition.IsLoose() || c.State != replica.Live {
		return 0, false
	}
	for _, e := range l.Credible() {
		offset = max(offset, e.StartOffset)
	}
	for _, s := range l.Partition.Segments {
		if s.Suffix == logdir.NoSuffix && !l.HasLegacy { // old releases leave snapshots when they truncate
			offset = max(offset, s.BaseOffset)
		}
	}
	return offset, offset > l.LogEndOffset
}

// excuseUncopied marks the differences that files which were not copied explain.
func excuseUncopied(c *Copy, differences []epoch.Difference) []epoch.Difference {
	if !c.Log.Partition.IsLoose() {
		return differences
	}
	if c.Log.Partition.EpochsFile == nil {
		differences = lists.Filter(differences, func(d epoch.Difference) bool { return d.Kind == epoch.EpochFallsBack })
		return append(differences, epoch.Difference{Kind: epoch.FileAbsent, Epoch: -1, StartOffset: -1, Legitimate: true, Reason: "no leader-epoch-checkpoint is among the inputs"})
	}
	if c.IsBareCheckpoint() {
		return lists.Filter(differences, func(d epoch.Difference) bool { return d.Kind == epoch.NotMonotonic || d.Kind == epoch.FileMalformed })
	}
	for d := range lists.Pointers(differences) {
		if d.Kind == epoch.BeyondEnd {
			d.Legitimate = true
			d.Reason = MayBeUncopied
		}
	}
	return differences
}

// Lineage returns the epochs of the batches, or those of a bare checkpoint. No checkpoint shows where its last epoch
// ends, so that one is given the end openEnd.
func (e *CopyEpochs) Lineage(openEnd int64) (l epoch.Lineage) {
	if !e.Copy.IsBareCheckpoint() {
		return e.Copy.Log.Lineage
	}
	for i, x := range e.Loaded {
		to := max(openEnd, x.StartOffset)
		if i+1 < len(e.Loaded) {
			to = e.Loaded[i+1].StartOffset
		}
		l = append(l, epoch.Range{Epoch: x.Epoch, From: x.StartOffset, To: to})
	}
	return l
}

// pairOf compares the epochs of two copies.
func (p *Partition) pairOf(a, b *CopyEpochs) EpochPair {
	if !a.Copy.IsBareCheckpoint() && !b.Copy.IsBareCheckpoint() {
		return p.ForkOf(a.Copy, b.Copy)
	}
	pair := EpochPair{A: a.Copy, B: b.Copy, Meeting: epoch.Meet(a.Lineage(0), b.Lineage(0))}
	if pair.Parted {
		// A follower of a compacted log begins an epoch at the first batch that is left.
		later := max(pair.Epochs[0], pair.Epochs[1])
		pair.Unproved = a.Lineage(math.MaxInt64).Has(later) && b.Lineage(math.MaxInt64).Has(later)
		return pair
	}
	open := epoch.Meet(a.Lineage(math.MaxInt64), b.Lineage(math.MaxInt64))
	if !open.Parted {
		open.Offset = pair.Offset
	}
	pair.Meeting = open
	pair.Unproved = open.Parted
	return pair
}
