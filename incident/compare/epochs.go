package compare

import (
	"context"
	"math"
	"slices"

	"kafsck/diff"
	"kafsck/epoch"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/replica"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
	"kafsck/replica/headers"
)

// No CRC covers the leader epoch in a batch header. A batch that differs from both neighbours is caught by
// the log alone (block.SuspectEpoch). Any other short run with its own epoch is an election or a bit
// flip, and needs outside evidence:
//
//	log       0 0 0 99 2 2 5 5     a flip: 99 is in nobody's books, and 2 follows it
//	log       0 0 0  1 2 2 5 5     an election of which one batch is left, or a flip
//	log       0 0 2 2 5 5 5 7      the newest epoch, or a flip
//
// Unless another copy knows better, a flip is taken to hide the epoch of the batches on one
// side of it.

// correctEpochs checks every short run against the directory's epoch checkpoint, the other copies and the metadata. An
// epoch is suspect if they contradict it, or if none of those that could know it confirms it. The log is then read
// again with the corrected epochs.
func correctEpochs(ctx context.Context, p *model.Partition) {
	for c := range p.ReadableCopies {
		if !c.State.Served() && c.State != replica.Stray {
			continue
		}
		doubts, err := suspectEpochs(p, c)
		if err == nil && len(doubts) > 0 {
			err = c.Log.Doubt(ctx, doubts)
		}
		if err != nil {
			c.Err = err
			p.ReadFailed(c.Dir, err)
		}
	}
}

// suspectEpochs returns the epoch corrections for one log.
func suspectEpochs(p *model.Partition, c *model.Copy) ([]headers.Doubt, error) {
	var out []headers.Doubt
	for r := range lists.Pointers(c.Log.ShortRuns) {
		if epoch.Cache(c.Log.Checkpoint).Has(r.Epoch) {
			flipped, err := flippedToListed(p, c, r)
			if err != nil {
				return nil, err
			}
			out = append(out, flipped...)
			continue
		}
		of, err := checkRun(p, c, r)
		if err != nil {
			return nil, err
		}
		out = append(out, of...)
	}
	real, err := confirmSuspects(p, c)
	if err != nil {
		return nil, err
	}
	out = append(out, real...)
	refuted, err := refutedByLeader(p, c)
	isJudged := func(d headers.Doubt) bool {
		return slices.ContainsFunc(out, func(other headers.Doubt) bool { return other.From == d.From })
	}
	out = append(out, lists.Without(refuted, isJudged)...)
	lists.SortStableBy(out, func(d headers.Doubt) int64 { return d.From })
	return out, err
}

// flippedToListed checks a batch whose epoch the checkpoint lists, but which is out of order with a neighbour. The epoch is
// suspect if the checkpoint has another one for the batch that is in order, and no other copy agrees with the batch.
func flippedToListed(p *model.Partition, c *model.Copy, r *replica.Run) ([]headers.Doubt, error) {
	right := epoch.Load(c.Log.Checkpoint).EpochFor(max(r.Base, c.Log.LogStartOffset))
	isMended := right >= 0 && isInOrder(r, right) && !isInOrder(r, r.Epoch)
	if r.Batches != 1 || !isMended {
		return nil, nil
	}
	for o := range p.ReadableCopies {
		if o == c {
			continue
		}
		for b, err := range o.Blocks(r.Base, r.Base+1) {
			if err != nil || b.SameRecords(&r.Block) && b.Epoch == r.Epoch {
				return nil, err
			}
		}
	}
	return []headers.Doubt{{From: r.Base, To: r.End, Written: r.WrittenEpoch, Epoch: right}}, nil
}

// checkRun checks each batch of a run. If one batch is right, the others are right too, because they have the same epoch.
func checkRun(p *model.Partition, c *model.Copy, r *replica.Run) (out []headers.Doubt, err error) {
	for b, err := range c.Blocks(r.Base, r.End) {
		if err != nil {
			return nil, err
		}
		says, known, err := epochByCopies(p, c, r, &b)
		if err != nil || known && says == r.Epoch {
			return nil, err
		}
		suspect := known
		if !known {
			says, suspect = rightEpoch(p, c, r, &b)
		}
		if suspect {
			out = append(out, headers.Doubt{From: b.Base, To: b.Next(), Written: b.WrittenEpoch, Epoch: says})
		} else if b.Whole() && !b.Legacy {
			return nil, nil
		}
	}
	return out, nil
}

// confirmSuspects rechecks batches that were corrected to match their neighbours. In 0 0 2 0 2 2 the third
// or the fourth batch is wrong, and the log alone corrects the third. Another copy can confirm the third.
// Without one, Kafka's reading is kept, in which epoch 2 starts earlier: a follower then truncates too
// much rather than too little.
func confirmSuspects(p *model.Partition, c *model.Copy) (out []headers.Doubt, err error) {
	for _, a := range c.Log.Anomalies.Kept {
		if a.Kind != anomaly.EpochOutOfLine {
			continue
		}
		for b, err := range c.Blocks(a.From, a.From+1) {
			if err != nil {
				return nil, err
			}
			if b.Flaws&block.SuspectEpoch == 0 {
				continue
			}
			b.Flaws, b.Epoch = 0, b.WrittenEpoch
			says, known, err := epochByCopies(p, c, &replica.Run{Block: b, Before: a.Epoch, After: a.Epoch}, &b)
			if err != nil {
				return nil, err
			}
			real := known && says == b.WrittenEpoch
			if !known {
				if real, err = epochResumes(c.Content(), &b, a.Epoch); err != nil {
					return nil, err
				}
			}
			if real {
				out = append(out, headers.Doubt{From: b.Base, To: b.Next(), Written: b.WrittenEpoch, Epoch: b.WrittenEpoch})
			}
		}
	}
	return out, nil
}

// epochResumes reports whether a higher epoch comes back after one batch of the lower one, and
// stays.
func epochResumes(l diff.Content, b *block.Block, lower int32) (bool, error) {
	if b.WrittenEpoch <= lower {
		return false, nil
	}
	n := 0
	for x, err := range l.Blocks(b.Next(), math.MaxInt64) {
		if err != nil {
			return false, err
		}
		if n++; n == 2 {
			return x.WrittenEpoch == b.WrittenEpoch, nil
		}
	}
	return false, nil
}

// rightEpoch judges a batch of a short run that no other copy decides. right is a neighbour's epoch.
func rightEpoch(p *model.Partition, c *model.Copy, r *replica.Run, b *block.Block) (right int32, suspect bool) {
	switch {
	case neverElected(p, c.Log, r.Epoch, b.MaxTimestamp):
		return neighbour(r, epoch.Load(c.Log.Checkpoint).EpochFor(b.Base)), true
	case epochExisted(p, r.Epoch) && (r.AtStart() || r.AtEnd()) && !epochFallsAfter(r):
		return 0, false
	case checkpointUsable(c.Log):
		return epochByCheckpoint(c.Log, r, b)
	}
	return r.After, hidesLaterEpochs(c.Log, r) || isOnlyBatchOutOfOrder(c.Log, r)
}

// isOnlyBatchOutOfOrder reports whether the epochs would rise without the single batch of a run. If the lower epoch after
// it has only one batch too, either of the two may be wrong.
func isOnlyBatchOutOfOrder(l *replica.Log, r *replica.Run) bool {
	isRival := func(next replica.Run) bool { return next.Base >= r.End && next.Before == r.Epoch && next.Batches == 1 }
	isOutOfOrder := epochFallsAfter(r) && r.Before <= r.After
	return r.Batches == 1 && isOutOfOrder && !slices.ContainsFunc(l.ShortRuns, isRival)
}

// epochExisted reports whether the metadata have come as far as an epoch.
func epochExisted(p *model.Partition, e int32) bool {
	newest := p.Metadata.Last()
	return newest != nil && 0 <= e && e <= newest.LeaderEpoch
}

// metadataLagMs is how far current metadata may end before a batch: an idle controller
// appends only every metadata.max.idle.interval.ms.
const metadataLagMs = 500

// neverElected reports whether the metadata show that an epoch does not exist, because their newest epoch is lower.
// They prove nothing if they are older than the log. That is the case if they end before the batch was written, or if
// the log has further epochs that they lack.
func neverElected(p *model.Partition, l *replica.Log, e int32, writtenMs int64) bool {
	newest := p.Metadata.Last()
	if newest == nil || e <= newest.LeaderEpoch || p.Cluster.State.EndTimeMs+metadataLagMs < writtenMs {
		return false
	}
	return !slices.ContainsFunc(l.Lineage, func(x epoch.Range) bool { return x.Epoch > newest.LeaderEpoch && x.Epoch != e })
}

// epochFallsAfter reports whether a lower epoch follows the run. No release since Kafka 2.0 writes that.
func epochFallsAfter(r *replica.Run) bool { return !r.AtEnd() && r.After < r.Epoch }

// isInOrder reports whether an epoch fits between those of a run's neighbours.
func isInOrder(r *replica.Run, e int32) bool { return r.Before <= e && (r.AtEnd() || e <= r.After) }

// neighbour returns e if a neighbour of the run has that epoch. Otherwise it returns the epoch after the run, or the
// one before it at the end of the log.
func neighbour(r *replica.Run, e int32) int32 {
	switch {
	case e >= 0 && (e == r.After || e == r.Before):
		return e
	case r.AtEnd():
		return r.Before
	}
	return r.After
}

// epochByCopies looks up a batch in the other copies. A different epoch there counts if that copy confirms
// it (confirmsEpoch), it fits between the neighbours here, and no retry explains it. A copy without the batch
// can only confirm that the epoch existed.
func epochByCopies(p *model.Partition, c *model.Copy, r *replica.Run, batch *block.Block) (says int32, known bool, err error) {
	for _, o := range p.Copies {
		if o == c || !o.Readable() {
			continue
		}
		held := false
		for b, err := range o.Blocks(batch.Base, batch.Base+1) {
			if err != nil {
				return 0, false, err
			}
			if !b.SameRecords(batch) {
				continue
			}
			held = true
			switch {
			case b.Epoch == r.Epoch:
				return r.Epoch, true, nil
			case isInOrder(r, b.Epoch) && confirmsEpoch(o.Log, &b, r) && !(twins{c.Log, o.Log, r, &b}).mayBeRetry(p):
				says, known = b.Epoch, true
			}
		}
		if !held && knowsEpoch(o.Log, r.Epoch) {
			return r.Epoch, true, nil
		}
	}
	return says, known, nil
}

// confirmsEpoch reports whether a copy's epoch for a batch outweighs run r: several of its batches have
// that epoch, or its checkpoint has it and r is out of order.
func confirmsEpoch(l *replica.Log, b *block.Block, r *replica.Run) bool {
	for _, x := range l.Lineage {
		if x.Epoch == b.Epoch && x.From <= b.Base && b.Base < x.To && (x.From < b.Base || x.To > b.Next()) {
			return true
		}
	}
	return epochFallsAfter(r) && slices.ContainsFunc(l.Checkpoint, func(x epoch.Entry) bool { return x.Epoch == b.Epoch && x.StartOffset <= b.Base })
}

// epochByCheckpoint judges a run whose epoch the directory's checkpoint lacks. The checkpoint may itself have lost an
// entry, so it is trusted only if two things hold. A neighbour of the run has the epoch that the checkpoint gives for
// these offsets. And the run is odd anyway: it is at an end of the log, or a lower epoch follows it.
func epochByCheckpoint(l *replica.Log, r *replica.Run, b *block.Block) (right int32, suspect bool) {
	f := epoch.Load(l.Checkpoint).EpochFor(b.Base)
	switch {
	case r.AtEnd():
		// Kafka records a new epoch before it writes the first batch, so an unlisted epoch is suspect. But the same bit
		// does not flip in two batches, and a checkpoint that disagrees with the rest of the log proves nothing.
		return r.Before, r.Batches == 1 && fitsRest(l, r)
	case f < 0 || f != r.Before && f != r.After:
		return 0, false
	}
	return f, r.AtStart() || r.Epoch < 0 || epochFallsAfter(r)
}

// fitsRest reports whether the epoch file is what the log rebuilds without its last run.
func fitsRest(l *replica.Log, r *replica.Run) bool {
	var rest epoch.Lineage
	for _, x := range l.Lineage {
		if x.From != r.Base {
			rest = rest.Add(x.Epoch, x.From, x.To)
		}
	}
	return slices.Equal(rest.Rebuild().TruncateFromStart(l.LogStartOffset), epoch.Load(l.Checkpoint).TruncateFromStart(l.LogStartOffset))
}

// hidesLaterEpochs reports whether only lower epochs follow a run. Log recovery would treat the run's epoch as the
// newest, and ignore all later ones.
func hidesLaterEpochs(l *replica.Log, r *replica.Run) bool {
	if !epochFallsAfter(r) {
		return false
	}
	later := 0
	for _, x := range l.Lineage {
		if x.From < r.End {
			continue
		}
		if x.Epoch >= r.Epoch {
			return false
		}
		later++
	}
	return later > 0
}

// checkpointUsable reports whether the epoch checkpoint of a log can serve as evidence. One that is missing, empty or
// damaged cannot show that an epoch did not exist.
func checkpointUsable(l *replica.Log) bool {
	f := l.Partition.Epochs
	return len(l.Checkpoint) > 0 && f != nil && f.Malformed == nil
}
