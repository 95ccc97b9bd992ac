package loss

import (
	"math"
	"slices"

	"kafsck/diff"
	"kafsck/epoch"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/spans"
	"kafsck/replica"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
	"kafsck/replica/logread"
)

// damagedForks finds the batches of an abandoned fork that no copy has intact. The comparison of records skips damaged
// batches, although the leader lacks their records too.
func (j *Finder) damagedForks(leader *model.Copy) (out []model.Loss, err error) {
	read := &logread.Reader{Ctx: j.ctx}
	for c := range j.p.ReadableCopies {
		if c == leader || c.State == replica.Cleaned ||
			!model.HasUnreadableBytes(c) {
			continue
		}
		start := max(leader.Log.LogStartOffset, c.Log.LogStartOffset)
		check := func(b block.Block, before, after int32) {
			if e, ok := forkEpoch(j.p, leader, &b, b.WrittenEpoch, c.Log.CredibleLoaded().EpochFor(b.Last), before, after); ok {
				out = append(out, j.forkLosses(read, leader, c, &b, max(b.Base, start), e)...)
			}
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
	rest := spans.Clip([]replica.Span{{From: b.Base, To: b.Next()}}, from, math.MaxInt64)
	p := j.p
	for o := range p.ReadableCopies {
		for x := range logread.Each(read, o.Blocks(from, b.Next())) {
			if x.Whole() && (x.Epoch == e || x.CRC == b.CRC) { // an equal CRC means that the producer sent the batch again
				rest = spans.Remove(rest, x.Base, x.Next())
			}
		}
	}
	cause, election := traceCause(p, leader, from, e)
	var witnesses commitment.Court
	if c.Log.HighWatermark != nil && !shareLater(c, leader, e) {
		witnesses = append(witnesses, datedWatermark(p, c))
	}
	if clean := cleanElectionWitness(p, leader); clean != nil && cause != model.CauseUnclean {
		witnesses = append(witnesses, clean)
	}
	for _, s := range rest {
		for _, to := range append(witnesses.Cuts(s.From, s.To), s.To) {
			proofs := witnesses.Hear(&commitment.Piece{From: s.From, To: to, Epoch: e, MaxTimestamp: -1, Copies: []int{c.Index}, Brokers: brokersOf([]*model.Copy{c})})
			proofs = append(proofs, commitment.Evidence{Kind: commitment.DamagedBatchKind, Says: commitment.Unknown, Source: c.Dir,
				Claim: "broker " + c.Broker.Name + "'s batches at these offsets are damaged and cannot be exported"})
			l := trace(s.From, to, cause, proofs...)
			if l.Epochs, l.Election, l.ToExact = []int32{e}, election, true; p.Compacted() || c.Log.Sparse {
				l.Records = nil // the cleaner may have emptied some of the offsets
			}
			out, s.From = append(out, l), to
		}
	}
	return out
}
