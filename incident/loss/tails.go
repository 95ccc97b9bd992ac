package loss

import (
	"fmt"
	"slices"

	"kafsck/diff/splice"
	"kafsck/format/kraft"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/incident/past"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/logdir/extent"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// beyondEnds finds the tails that the files of a replica name and that no copy of the same history reaches.
func beyondEnds(p *model.Partition, leader *model.Copy) (out []model.Loss, err error) {
	byEnd := map[int64][]*model.Copy{}
	for _, c := range p.ReadableLive() {
		if c.End != model.EndFinal || c.Log.Partition.IsLoose() || len(past.Of(p, c).Marks) == 0 {
			continue
		}
		end, err := historyEnd(p, c)
		if err != nil {
			return nil, err
		}
		lists.AppendAt(byEnd, end, c)
	}
	for _, end := range lists.SortedKeys(byEnd) {
		for _, l := range namedBeyond(p, byEnd[end], end) {
			if end < highestLogEnd(p) {
				// Another history has records at these offsets, so only the epoch distinguishes the two.
				if e := byEnd[end][0].Log.Credible().EpochFor(*l.To - 1); e >= 0 {
					l.Epochs = []int32{e}
					l.Cause, l.Election = traceCause(p, leader, end, e)
				}
				out = append(out, pieceOf(l, max(end, p.StartOf(leader)), *l.To)...)
				continue
			}
			out = append(out, l)
		}
	}
	return out, nil
}

// damagedBeyondEnd finds the committed offsets after the end of a log that a crash has left in longer replicas, but only
// in damaged batches.
func damagedBeyondEnd(p *model.Partition, leader *model.Copy) (out []model.Loss, err error) {
	if p.PendingCrash() == nil {
		return nil, nil
	}
	var damaged []replica.Span
	for _, c := range p.ReadableLive() {
		if c.Log.DivergesFrom(leader.Log) {
			continue
		}
		for _, a := range c.Log.Anomalies.Kept {
			s := replica.Span{From: max(a.From, leader.Log.LogEndOffset), To: min(a.To, c.Log.LogEndOffset)}
			if a.From < 0 || s.From >= s.To || !slices.Contains(model.UnreadableKinds, a.Kind) {
				continue
			}
			rest, err := heldNowhere(p, c, s)
			if err != nil {
				return nil, err
			}
			damaged = append(damaged, rest...)
		}
	}
	out = gapLosses(p, spans.Merge(damaged), model.CauseCrash)
	return slices.DeleteFunc(out, func(l model.Loss) bool { return l.Committed != commitment.Yes }), nil
}

// historyEnd returns the highest log end among the copies that may continue c's history.
func historyEnd(p *model.Partition, c *model.Copy) (int64, error) {
	end := c.Log.LogEndOffset
	longer := lists.Without(p.Copies, func(o *model.Copy) bool { return !o.Readable() || o.Log.LogEndOffset <= end })
	holdings, err := splice.Holders(c.Log, replica.Span{From: end, To: past.Of(p, c).Reached()}, model.Logs(longer)...)
	short := shortNow(p, c)
	for i, h := range holdings {
		reach := h.Log.LogEndOffset
		if forked := h.Offsets(splice.OtherHistory); len(forked) > 0 && !mayHaveLeft(p, c, h.Log) {
			reach = forked[0].From
		}
		if short != nil && short.hasEpochFile {
			// A new leader may have begun exactly at c's end, or above it, so that no batch of the two conflicts.
			if fork, _ := short.forkIn(p, longer[i]); fork < short.watermark {
				reach = min(reach, fork)
			}
		}
		end = max(end, reach)
	}
	if outline := p.Ruling.Outline; outline != nil {
		end = max(end, outlineReach(p, outline, c))
	}
	if theirs, isKnown := p.EndOfOthers(); isKnown {
		end = max(end, theirs)
	}
	return end, err
}

// mayHaveLeft reports whether c may have been truncated away from another log's history so recently that
// its checkpoints, which are written every few seconds, still describe that history.
func mayHaveLeft(p *model.Partition, c *model.Copy, other *replica.Log) bool {
	if hasLostEpoch(c) {
		return false
	}
	own := c.Log.LatestEpoch()
	isOlder := own < other.LatestEpoch()
	wasElected := slices.ContainsFunc(p.Changes, func(x kraft.Change) bool { return x.LeaderEpoch == own && x.Leader == c.Broker.ID })
	// A truncation cuts between batches, so junk at the end is what remains of a lost tail.
	endsInJunk := c.Log.Anomalies.Any(func(a anomaly.Anomaly) bool {
		return a.Kind == anomaly.TornTail || (a.Kind == anomaly.JunkBytes && a.From < 0)
	})
	return !isOlder && !wasElected && !endsInJunk
}

// hasLostEpoch reports whether a log has lost all batches of its latest epoch, and its high watermark is from that epoch.
func hasLostEpoch(c *model.Copy) bool {
	l := c.Log
	last := lists.LastOrNil(l.Credible())
	if last == nil || last.StartOffset < l.LogEndOffset || l.HighWatermarkFile == nil {
		return false
	}
	began := c.Disk.Window.Times.Of(l.Partition.EpochsFile)
	return !began.IsZero() && c.Disk.Window.Times.Of(l.HighWatermarkFile).After(began.Add(model.CopySlack))
}

// namedBeyond returns the offsets from reached on that the files of some copies show to have existed. Those below a high
// watermark come first, because only they are proved committed.
func namedBeyond(p *model.Partition, copies []*model.Copy, reached int64) (out []model.Loss) {
	from := reached
	for _, areCommitted := range []bool{true, false} {
		to := from
		var proofs []commitment.Evidence
		for _, c := range copies {
			for _, m := range past.Of(p, c).Marks {
				isRepeated := m.Kind == extent.SegmentFile && m.Offset <= to
				if (m.Kind == extent.HighWatermark) == areCommitted && m.Offset > from && !isRepeated {
					to = max(to, m.Offset)
					proofs = append(proofs, evidenceOf(c, m, reached))
				}
			}
		}
		if to > from {
			out = append(out, trace(from, to, model.CauseUnknown, proofs...))
		}
		from = to
	}
	return out
}

// evidenceOf says what a mark of a copy proves, if no copy goes past the offset reached.
func evidenceOf(c *model.Copy, m extent.Mark, reached int64) commitment.Evidence {
	e := commitment.Evidence{Says: commitment.Unknown, Source: m.File.Path}
	switch m.Kind {
	case extent.HighWatermark:
		e.Kind = commitment.HighWatermarkKind
		e.Says = commitment.Yes
		e.Claim = fmt.Sprintf("broker %s checkpointed high watermark %d, but no copy goes past offset %d, so these offsets existed and were committed", c.Broker.Name, m.Offset, reached)
		if c.Log.HasLegacy {
			// LogSegment.truncateTo cuts at the start of the message that contains the offset.
			e.Claim += "; with old message formats, truncating inside a compressed message removes the entire message"
		}
	case extent.RecoveryPoint:
		e.Kind = commitment.RecoveryPointKind
		e.Claim = fmt.Sprintf("broker %s has recovery point %d, so records below it were flushed, but they may not have been replicated", c.Broker.Name, m.Offset)
	case extent.EpochStart:
		e.Kind = commitment.EpochStartKind
		e.Claim = fmt.Sprintf("the leader-epoch-checkpoint of broker %s starts epoch %d at offset %d, so its log once reached that offset", c.Broker.Name, m.Epoch, m.Offset)
	case extent.SegmentFile:
		e.Kind = commitment.SegmentFileKind
		e.Claim = fmt.Sprintf("broker %s has %s for offset %d, so its log once reached that offset", c.Broker.Name,
			words.If(m.File.Kind == logdir.KindProducerSnapshot, "a producer snapshot", "an index"), m.Offset)
	}
	return e
}
