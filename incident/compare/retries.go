package compare

import (
	"math/bits"
	"slices"

	"kafsck/batch"
	"kafsck/epoch"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/replica"
	"kafsck/replica/block"
)

// twins are two batches with the same bytes at the same offsets, but in different epochs. Either one epoch is damaged, or
// a producer has sent the batch to two leaders:
//
//	own      0 0 1 1          own      0 0 1 3 3
//	other    0 0 2 2 2        other    0 0 0 3 3
//	         a retry                   damage, because both logs go on in epoch 3
type twins struct {
	own, other *replica.Log
	run        *replica.Run // the short run that has own's batch
	theirs     *block.Block // other's batch
}

// mayBeRetry reports whether own's batch can be right, although the other copy's is right too.
func (t twins) mayBeRetry(p *model.Partition) bool {
	isInOrder := t.run.Before < t.run.Epoch && !epochFallsAfter(t.run)
	isDatedByBroker := t.theirs.Control() || t.theirs.Attributes.TimestampType() == batch.LogAppendTime
	if !isInOrder || isDatedByBroker {
		return false
	}
	return t.logsFork() && !t.isDeniedByCheckpoint() && t.fitsElections(p)
}

// logsFork reports whether the logs stay apart from the twins on. Two logs that share an epoch share all earlier ones.
func (t twins) logsFork() bool {
	later := max(t.run.Epoch, t.theirs.Epoch)
	return !slices.ContainsFunc(t.own.Lineage, func(x epoch.Range) bool { return x.Epoch >= later && knowsEpoch(t.other, x.Epoch) })
}

// isDeniedByCheckpoint reports whether own's checkpoint agrees with the other copy. If it agrees with neither, it is
// damaged itself.
func (t twins) isDeniedByCheckpoint() bool {
	return checkpointUsable(t.own) && epoch.Load(t.own.Checkpoint).EpochFor(t.theirs.Base) == t.theirs.Epoch
}

// fitsElections reports whether a leader can have written own's epoch there.
func (t twins) fitsElections(p *model.Partition) bool {
	e := t.run.Epoch
	isOneBitApart := bits.OnesCount32(uint32(e^t.theirs.Epoch)) == 1
	if !epochExisted(p, e) {
		// The same bit does not flip in two batches, and the other log shows that the epochs have passed a lower one.
		return t.run.Batches > 1 || e < t.theirs.Epoch && !isOneBitApart
	}
	changes := p.Metadata.Part.Changes
	return !model.HadNoLeader(e, changes) && !(isOneBitApart && t.laterLeadersHadOriginal(changes))
}

// laterLeadersHadOriginal reports whether the twin of the earlier epoch was committed, and only clean elections followed.
// No later leader can then have had its offsets free for a retry.
func (t twins) laterLeadersHadOriginal(changes []kraft.Change) bool {
	holder, e := t.own, t.run.Epoch
	if t.theirs.Epoch < e {
		holder, e = t.other, t.theirs.Epoch
	}
	isCommitted := holder.HighWatermark != nil && *holder.HighWatermark > t.theirs.Last
	return isCommitted && !slices.ContainsFunc(changes, func(c kraft.Change) bool {
		mayBeUnclean := c.Unclean || c.Uncertain || c.FromSnapshot
		return c.LeaderEpoch > e && mayBeUnclean
	})
}

// knowsEpoch reports whether the batches or the checkpoint of a log have an epoch.
func knowsEpoch(l *replica.Log, e int32) bool {
	return l.Epochs().Has(e) || epoch.Cache(l.Checkpoint).Has(e)
}
