package compare

import (
	"slices"

	"kafsck/epoch"
	"kafsck/format/bundle"
	"kafsck/format/restorecall"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/replica/block"
	"kafsck/replica/headers"
)

// mostEntriesWeighed limits the reads for a leader-epoch-checkpoint that is wrong throughout.
const mostEntriesWeighed = 64

// weighLoneHeaders restores the entries of leader-epoch-checkpoint that only a single batch contradicts, unless another copy
// or the metadata confirm that batch. No CRC covers its epoch, so it is no better evidence than the entry.
func weighLoneHeaders(p *model.Partition) {
	for c := range p.ReadableCopies {
		if c.Log.Corrected == nil {
			continue
		}
		trusted, err := trustedEpochs(p, c)
		if err != nil {
			c.Err = err
			p.ReadFailed(c.Dir, err)
			continue
		}
		c.Log.Corrected = epoch.CorrectEntries(c.Log.Checkpoint, trusted)
	}
}

// trustedEpochs returns the epochs of a copy's batches, without those that stand alone against an entry.
func trustedEpochs(p *model.Partition, c *model.Copy) (epoch.Lineage, error) {
	l := c.Log
	trusted := l.Lineage
	positions := epoch.ContradictedEntries(l.Checkpoint, l.Lineage)
	for _, i := range positions[:min(len(positions), mostEntriesWeighed)] {
		from, to := epoch.BatchesAgainst(l.Checkpoint, i, l.Lineage)
		b, found, err := batchAt(c, from)
		if err != nil {
			return nil, err
		}
		// Only a deletion makes an entry begin inside a batch.
		isOneBatch := found && b.Next() == to && (b.Base == from || i == 0)
		if !isOneBatch || isPreferredByMetadata(p, b.Epoch, l.Checkpoint[i].Epoch) {
			continue
		}
		if !slices.ContainsFunc(p.Copies, func(other *model.Copy) bool { return other != c && hasBatch(other, &b) }) {
			trusted = epoch.WithoutOffsets(trusted, b.Base, b.Next())
		}
	}
	return trusted, nil
}

// refutedByLeader returns the single batches that contradict an entry of leader-epoch-checkpoint which the running leader has too.
func refutedByLeader(p *model.Partition, c *model.Copy) (doubts []headers.Doubt, err error) {
	state := model.SurveyOf(p)
	if state == nil || state.Log == nil || model.IsOtherTopic(p, state) {
		return nil, nil
	}
	l := c.Log
	for _, i := range lists.Head(epoch.ContradictedEntries(l.Checkpoint, l.Lineage), mostEntriesWeighed) {
		entry := l.Checkpoint[i]
		if !slices.Contains(state.Log.Epochs, restorecall.Epoch{Epoch: entry.Epoch, Start: entry.StartOffset}) {
			continue
		}
		from, to := epoch.BatchesAgainst(l.Checkpoint, i, l.Lineage)
		b, found, err := batchAt(c, from)
		if err != nil {
			return nil, err
		}
		listed := epoch.Load(l.Checkpoint).EpochFor(b.Last)
		isOneBatch := found && b.Next() == to
		if isOneBatch && listed >= 0 && state.Log.Has(listed, b.Last) {
			doubts = lists.AppendNew(doubts, headers.Doubt{From: b.Base, To: b.Next(), Written: b.WrittenEpoch, Epoch: listed})
		}
	}
	return doubts, nil
}

// isPreferredByMetadata reports whether the metadata have come as far as the epoch of a batch, but not as that of an entry.
func isPreferredByMetadata(p *model.Partition, ofBatch, ofEntry int32) bool {
	return epochExisted(p, ofBatch) && !epochExisted(p, ofEntry)
}

// hasBatch reports whether a copy has a batch with the same epoch. One that cannot be read confirms nothing.
func hasBatch(c *model.Copy, b *block.Block) bool {
	if !c.Readable() {
		return false
	}
	own, found, _ := batchAt(c, b.Base)
	return found && own.Same(b)
}

// batchAt returns the intact batch that has an offset, unless a bundle lacks its header.
func batchAt(c *model.Copy, offset int64) (b block.Block, found bool, err error) {
	for b, err := range c.Blocks(offset, offset+1) {
		if bundle.IsMissing(err) {
			break
		}
		if err != nil || (b.Whole() && !b.Summary) {
			return b, err == nil, err
		}
	}
	return b, false, nil
}
