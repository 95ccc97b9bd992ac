package loss

import (
	"math"
	"slices"

	"kafsck/diff"
	"kafsck/epoch"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/incident/past"
	"kafsck/internal/spans"
	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
	"kafsck/replica/logread"
)

// damagedForks finds the batches of an abandoned fork that no copy has intact. The comparison of records skips damaged and
// missing batches, although the leader lacks their records too.
func (j *Finder) damagedForks(leader *model.Copy) (out []model.Loss, err error) {
	read := &logread.Reader{Ctx: j.ctx}
	for c := range j.p.ReadableCopies {
		if c == leader || c.State == replica.Cleaned {
			continue
		}
		start := max(leader.Log.LogStartOffset, c.Log.LogStartOffset)
		check := func(b block.Block, before, after int32) {
			if e, ok := forkEpoch(j.p, leader, &b, b.WrittenEpoch, c.Log.CredibleLoaded().EpochFor(b.Last), before, after); ok {
				out = append(out, j.forkLosses(read, leader, c, &b, max(b.Base, start), e)...)
			}
		}
		for _, s := range missingOffsets(j.p, leader, c, start) {
			before, after := epochsAround(c.Log, s)
			check(block.Block{Base: s.From, Last: s.To - 1, WrittenEpoch: -1}, before, after)
		}
		if !model.HasUnreadableBytes(c) {
			continue
		}
		var damaged []block.Block
		before := int32(-1)
		for b := range logread.Each(read, diff.Outline(c.Content(), start, math.MaxInt64)) {
			if b.Whole() {
				for _, d := range damaged {
					check(d, before, b.Epoch)
				}
				damaged, before = damaged[:0], b.Epoch
			} else if b.Flaws&block.Misplaced == 0 {
				damaged = append(damaged, b)
			}
		}
		// Junk at the end has no offsets of its own. The high watermark says how far the log reached.
		end, hw := c.Log.LogEndOffset, c.Log.HighWatermark
		reachedFurther := hw != nil && *hw > end && c.End == model.EndFinal
		isJunkAtEnd := func(a anomaly.Anomaly) bool { return a.Kind == anomaly.JunkBytes && a.From < 0 }
		if reachedFurther && epoch.Load(c.Log.Credible()).EpochFor(*hw-1) == before && c.Log.Anomalies.Any(isJunkAtEnd) {
			damaged = append(damaged, block.Block{Base: end, Last: *hw - 1, WrittenEpoch: -1, Flaws: block.Unreadable})
		}
		for _, d := range damaged {
			check(d, before, -1)
		}
	}
	return out, read.Err()
}

// missingOffsets returns the holes of a replica, or of a log that was moved aside, from an offset on. Each range has one epoch in
// the checkpoint of that log, and one in the leader's.
func missingOffsets(p *model.Partition, leader, c *model.Copy, start int64) (list []replica.Span) {
	isMoved := c.State == replica.Prestart && c.Log.Partition.Origin.IsMoved
	if (c.State != replica.Live && !isMoved) || c.Hot() {
		return nil
	}
	var holes []replica.Span
	for _, a := range c.Log.Anomalies.Kept {
		if c.Log.IsUnexplainedGap(a) {
			holes = append(holes, replica.Span{From: max(a.From, c.Log.DenseFrom()), To: a.To})
		}
	}
	for _, m := range past.Of(p, c).Emptied {
		holes = append(holes, replica.Span{From: m.From, To: m.To})
	}
	for _, s := range spans.Clip(spans.Merge(holes), start, math.MaxInt64) {
		cuts := []int64{s.To, leader.Log.LogEndOffset}
		for _, e := range slices.Concat(c.Log.Credible(), leader.Log.Credible()) {
			cuts = append(cuts, e.StartOffset)
		}
		slices.Sort(cuts)
		for _, cut := range cuts {
			if s.From < cut && cut <= s.To {
				list = append(list, replica.Span{From: s.From, To: cut})
				s.From = cut
			}
		}
	}
	return list
}

// epochsAround returns the epochs of the batches before and after a hole, or -1.
func epochsAround(l *replica.Log, hole replica.Span) (before, after int32) {
	before = -1
	for _, r := range l.Lineage {
		if r.From < hole.From {
			before = r.Epoch
		}
		if r.To > hole.To {
			return before, r.Epoch
		}
	}
	return before, -1
}

// forkEpoch returns the epoch of a damaged batch, and whether the batch belongs to another history than the leader's.
// The sources are its header, the epoch checkpoint and the batches before and after it. Any one may be wrong, so two
// must agree. Only the batch before it may have the leader's epoch, since the fork may begin here.
func forkEpoch(p *model.Partition, leader *model.Copy, b *block.Block, header, listed, before, after int32) (int32, bool) {
	votes, own := []int32{header, listed, before, after}, leader.EpochAt(max(b.Base, leader.Log.LogStartOffset))
	for i, e := range votes {
		switch {
		case e < 0 || !slices.Contains(votes[i+1:], e):
		case b.Base >= leader.Log.LogEndOffset:
			leaderIsNewer := leader.Log.LatestEpoch() > slices.Max(votes)
			return e, leaderIsNewer || (!leader.Hot() && removingElection(p, leader, b.Base, e, nil) != nil)
		default:
			leaderHasOther := own >= 0 && !slices.Contains([]int32{header, listed, after}, own) && leader.EpochAt(b.Last) != e
			// A leader that fetched from a compacted log lists its epochs too late, so its epoch here may be too low.
			mayBeListedLate := own <= e && p.Compacted()
			return e, leaderHasOther && !mayBeListedLate
		}
	}
	return -1, false
}

// forkLosses grades the offsets of c's damaged batch b, from an offset on, that no copy has in epoch e.
func (j *Finder) forkLosses(read *logread.Reader, leader, c *model.Copy, b *block.Block, from int64, e int32) (out []model.Loss) {
	var held []replica.Span
	p := j.p
	for o := range p.ReadableCopies {
		for x := range logread.Each(read, o.Blocks(from, b.Next())) {
			if x.Whole() && (x.Epoch == e || x.CRC == b.CRC) { // an equal CRC means that the producer sent the batch again
				held = append(held, replica.Span{From: x.Base, To: x.Next()})
			}
		}
	}
	rest := spans.Without([]replica.Span{{From: max(b.Base, from), To: b.Next()}}, held)
	cause, election := traceCause(p, leader, from, e)
	var witnesses commitment.Court
	if c.Log.HighWatermark != nil && !shareLater(c, leader, e) {
		witnesses = append(witnesses, datedWatermark(p, c))
	}
	if clean := cleanElectionWitness(p, leader, []int32{e}); clean != nil && cause != model.CauseUnclean {
		witnesses = append(witnesses, clean)
	}
	for _, s := range rest {
		for _, to := range append(witnesses.Cuts(s.From, s.To), s.To) {
			proofs := witnesses.Hear(&commitment.Piece{From: s.From, To: to, Epoch: e, MaxTimestamp: -1, Copies: []int{c.Index}, Brokers: brokersOf([]*model.Copy{c})})
			proofs = append(proofs, commitment.Evidence{Kind: commitment.DamagedBatchKind, Says: commitment.Unknown, Source: c.Dir,
				Claim: "broker " + c.Broker.Name + "'s batches at these offsets are " + words.If(b.Flaws == 0, "missing", "damaged") + " and cannot be exported"})
			l := trace(s.From, to, cause, proofs...)
			if l.Epochs, l.Election, l.ToExact = []int32{e}, election, true; p.Compacted() || c.Log.Sparse {
				l.Records = nil // the cleaner may have emptied some of the offsets
			}
			out, s.From = append(out, l), to
		}
	}
	return out
}
