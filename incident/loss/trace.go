package loss

import (
	"fmt"
	"math"
	"slices"

	"kafsck/diff"
	"kafsck/diff/splice"
	"kafsck/format/kraft"
	"kafsck/incident/commitment"
	"kafsck/incident/compare"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
)

// addTraces enters the losses that are known from other evidence than a copy of the records.
func (j *Finder) addTraces(a *account) error {
	p, leader := j.p, a.leader
	gone, err := intactNowhere(p, leader)
	if err != nil {
		return err
	}
	forks, err := j.damagedForks(leader)
	if err != nil {
		return err
	}
	cut, err := j.truncationTraces(a)
	if err != nil {
		return err
	}
	acked, err := j.ackedWithoutRecord(leader.Log.LogStartOffset)
	if err != nil {
		return err
	}
	beforeStarts, err := beyondKeptEnds(p, leader, a.held)
	if err != nil {
		return err
	}
	recovered, err := j.recoveryTraces(leader)
	if err != nil {
		return err
	}
	readEarly, err := j.readBeforeWritten(leader)
	if err != nil {
		return err
	}
	unheld := slices.Concat(gone, forks, leadersHoles(p, a.held))
	remote := j.onlyRemote(leader)
	reported := slices.Concat(uncleanElectionTraces(p, leader), cut, j.consumedTraces(leader), j.readBeyondEveryEnd(leader), remote,
		emptyLeaderTraces(p, leader), readEarly, beforeKeptEnds(p, leader, a.held))
	forked := forkReachesEnd(p, leader, slices.Concat(unheld, reported, acked))
	a.addUnheld(withoutSkewedTraces(p, leader, forked, unheld)...)
	a.addUnheld(beforeStarts...)
	a.addUnheld(a.uncopiedTraces(remote)...)
	a.addReported(withoutSkewedTraces(p, leader, forked, reported)...)
	a.addReported(append(recovered, j.unflushedEnd(leader)...)...)
	a.addAcknowledged(withoutSkewedTraces(p, leader, forked, acked)...)
	return nil
}

// markUnclassified marks the traces that may include transaction markers and aborted records. A producer
// also gets acknowledgements for a transaction that it aborts later.
func markUnclassified(leader *model.Copy, losses []model.Loss) (err error) {
	for l := range lists.Pointers(losses) {
		if l.Basis == "trace" && l.Records != nil && !isInLeadingHistory(l) {
			l.Unclassified, err = transactionsNear(leader, *l.From)
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// transactionsNear reports whether a log has transactional batches around an offset.
func transactionsNear(c *model.Copy, offset int64) (bool, error) {
	if l := c.Log; l.Txns != nil && !l.Txns.Any() && len(l.Unread) == 0 { // a bundle might lack the batch headers
		return false, nil
	}
	for b, err := range c.Blocks(min(offset, c.Log.LogEndOffset)-nearFork, offset+nearFork) {
		if b.Summary && c.Log.HasTransactions() {
			return true, nil
		}
		isTransactional := b.Whole() && !b.Legacy && b.Attributes.Transactional()
		if err != nil || isTransactional {
			return err == nil, err
		}
	}
	return false, nil
}

// intactNowhere finds the offsets that a log or its checkpoints show to have existed, and that no copy has intact.
func intactNowhere(p *model.Partition, c *model.Copy) (out []model.Loss, err error) {
	for _, find := range []func(*model.Partition, *model.Copy) ([]model.Loss, error){beyondEnds, damagedBeyondEnd, damagedEverywhere, missingEverywhere, tornEverywhere, goneWithSegments} {
		more, err := find(p, c)
		if err != nil {
			return nil, err
		}
		out = append(out, more...)
	}
	return out, nil
}

// trace makes a loss of the offsets [from, to) without a copy. The evidence decides its grade.
func trace(from, to int64, cause string, evidence ...commitment.Evidence) model.Loss {
	return model.Loss{From: &from, To: &to, Records: new(to - from), Epochs: []int32{}, Basis: "trace", Committed: commitment.Weigh(evidence),
		Acknowledged: commitment.AckedUnknown, Evidence: evidence, Cause: cause, FirstMs: -1, LastMs: -1}
}

// damagedEverywhere finds offsets that are damaged in the leader's log and intact in no copy.
func damagedEverywhere(p *model.Partition, leader *model.Copy) (out []model.Loss, err error) {
	if !model.HasUnreadableBytes(leader) {
		return nil, nil
	}
	for b, err := range diff.Outline(leader.Content(), leader.Log.LogStartOffset, math.MaxInt64) {
		if err != nil {
			return nil, err
		}
		if b.Whole() {
			continue
		}
		compacted := p.CompactedAt(b.Last)
		find := heldNowhere
		// In a compacted topic, unreadable bytes prove no loss: their offsets may have been empty, or their records may
		// have been superseded. Another copy shows which records count. Where none does, they are possibly lost.
		if compacted && b.Flaws&block.Unreadable != 0 {
			find = coveredNowhere
		}
		rest, err := find(p, leader, replica.Span{From: max(b.Base, leader.Log.LogStartOffset), To: b.Next()})
		if err != nil {
			return nil, err
		}
		for _, s := range rest {
			var proofs []commitment.Evidence
			if !compacted {
				proofs = watermarksAbove(p, s.To)
			}
			l := trace(s.From, s.To, model.CauseDamage, proofs...)
			l.ToExact = true
			// The cleaner may have emptied some of the offsets. Only the header says how many records were left.
			if (compacted || leader.Log.Sparse) && int64(b.Records) != b.Next()-b.Base {
				l.Records = nil
				isEntireBatch := s.From == b.Base && s.To == b.Next()
				if n := int64(b.Records); isEntireBatch && 0 <= n && n < s.To-s.From {
					l.Records = &n
				}
			}
			if b.Epoch >= 0 {
				l.Epochs = []int32{b.Epoch}
			}
			last := lists.LastOrNil(out)
			continuesLast := last != nil && *last.To == s.From && last.Committed == l.Committed
			if continuesLast && last.Records != nil && l.Records != nil {
				last.To, last.Records = l.To, new(*last.Records+*l.Records)
				continue
			}
			out = append(out, l)
		}
	}
	return out, nil
}

// missingEverywhere finds the gaps in the leader's offsets that no copy fills. Gaps are normal in a compacted topic, so
// it skips those.
func missingEverywhere(p *model.Partition, leader *model.Copy) ([]model.Loss, error) {
	from := leader.Log.DenseFrom()
	if p.Compacted() || from >= leader.Log.LogEndOffset {
		return nil, nil
	}
	var out []model.Loss
	anomalies, err := leader.Log.AnomaliesIn(from, math.MaxInt64)
	if err != nil {
		return nil, err
	}
	for _, a := range anomalies {
		if !leader.Log.IsUnexplainedGap(a) {
			continue
		}
		// Kafka starts a new segment before an offset that does not fit the index
		// (LogSegment.canConvertToRelativeOffset), so no record was appended in such a gap. The offsets come from a
		// cleaner that merged segments (KAFKA-5413), or are wrong.
		if base := leader.Log.Segments[a.Segment].BaseOffset; a.Kind == anomaly.Gap && a.To-base > math.MaxInt32 && a.From-base <= math.MaxInt32 {
			continue
		}
		rest, err := heldNowhere(p, leader, replica.Span{From: max(a.From, from), To: a.To})
		if err != nil {
			return nil, err
		}
		for _, l := range gapLosses(p, rest, model.CauseMissingRange) {
			// The same gap remains after such a segment has been split. It proves a loss only if the metadata say that
			// the topic is not compacted.
			if a.To-a.From > math.MaxInt32 && p.Ruling.PolicySource != "metadata" {
				l.Records, l.Committed, l.Evidence = nil, commitment.Unknown, nil
			}
			out = append(out, l)
		}
	}
	return out, nil
}

// tornEverywhere finds the records that were lost at the torn end of a closed segment, and that no copy has. Unlike a
// gap, a torn batch shows a loss in a compacted topic too. There the loss is certain only if no batch follows, because
// a later record may have superseded the lost ones.
func tornEverywhere(p *model.Partition, leader *model.Copy) ([]model.Loss, error) {
	tears, err := leader.Log.TearsIn(leader.Blocks)
	if err != nil {
		return nil, err
	}
	var out []model.Loss
	for _, t := range tears {
		rest, err := heldNowhere(p, leader, replica.Span{From: t.From, To: t.To})
		if err != nil {
			return nil, err
		}
		for _, l := range gapLosses(p, rest, model.CauseDamage) {
			if p.Compacted() || (leader.Log.Sparse && t.From < leader.Log.DenseFrom()) {
				// How many of these offsets the cleaner had emptied is not known.
				l.Records = nil
				if !t.Last {
					l.Committed, l.Evidence = commitment.Unknown, nil
				}
			}
			out = append(out, l)
		}
	}
	return out, nil
}

// gapLosses returns the losses for offsets that existed and that no copy has. It splits them at the high watermarks,
// because only the part below one is proved committed.
func gapLosses(p *model.Partition, spans []replica.Span, cause string) (out []model.Loss) {
	for _, s := range spans {
		for s.From < s.To {
			to := s.To
			for _, c := range p.ReadableLive() {
				if hw := c.Log.HighWatermark; hw != nil && s.From < *hw {
					to = min(to, *hw)
				}
			}
			proofs := watermarksAbove(p, to)
			l := trace(s.From, to, cause, proofs...)
			l.ToExact = true
			out = append(out, l)
			s.From = to
		}
	}
	return out
}

// heldNowhere returns the parts of a range for which no other copy has the records that c had there.
func heldNowhere(p *model.Partition, c *model.Copy, s replica.Span) ([]replica.Span, error) {
	holdings, err := splice.Holders(c.Log, s, otherLogs(p, c)...)
	var held []replica.Span
	for _, h := range holdings {
		// Batches of an unknown history are already counted as what that copy holds and the leader lacks.
		held = append(held, h.Offsets(splice.Same, splice.Unknown)...)
	}
	return spans.Gaps(spans.Merge(held), s.From, s.To), err
}

// coveredNowhere is heldNowhere for a compacted log. It also leaves out the offsets that another copy shows to be empty.
func coveredNowhere(p *model.Partition, c *model.Copy, s replica.Span) ([]replica.Span, error) {
	rest, err := heldNowhere(p, c, s)
	if err != nil || len(rest) == 0 {
		return nil, err
	}
	var empty []replica.Span
	for _, other := range otherLogs(p, c) {
		var used []replica.Span
		for b, err := range other.Outline(s.From, s.To) {
			if err != nil {
				return nil, err
			}
			used = append(used, replica.Span{From: b.Base, To: b.Next()})
		}
		empty = append(empty, spans.Gaps(spans.Merge(used), max(s.From, other.LogStartOffset), min(s.To, other.LogEndOffset))...)
	}
	return spans.Intersect(rest, spans.Gaps(spans.Merge(empty), s.From, s.To)), nil
}

// otherLogs returns the logs of all readable copies but c.
func otherLogs(p *model.Partition, c *model.Copy) []*replica.Log {
	return model.Logs(lists.Without(p.Copies, func(o *model.Copy) bool { return o == c || !o.Readable() }))
}

// watermarksAbove returns the high watermarks at or above end, as proof that lower offsets were committed.
func watermarksAbove(p *model.Partition, end int64) (proofs []commitment.Evidence) {
	for _, c := range p.ReadableLive() {
		if hw := c.Log.HighWatermark; hw != nil && *hw >= end {
			proofs = append(proofs, commitment.Evidence{Kind: commitment.HighWatermarkKind, Says: commitment.Yes, Source: c.Log.HighWatermarkFile.Path,
				Claim: fmt.Sprintf("broker %s's checkpointed high watermark is %d, above these offsets", c.Broker.Name, *hw)})
		}
	}
	return proofs
}

// forkReachesEnd reports whether an unclean election can explain records past the end of a log: the
// log has not grown since, or not past the records that the election lost.
func forkReachesEnd(p *model.Partition, log *model.Copy, traces []model.Loss) bool {
	end := log.Log.LogEndOffset
	reaches := func(l model.Loss) bool { return l.From != nil && l.To != nil && *l.From < end && end <= *l.To }
	isReached := slices.ContainsFunc(p.Losses, reaches) || slices.ContainsFunc(traces, reaches)
	return slices.ContainsFunc(p.Changes, func(c kraft.Change) bool {
		return c.Unclean && (isReached || log.Log.Epochs().Latest() < c.LeaderEpoch)
	})
}

// withoutSkewedTraces leaves out traces of offsets that a running broker wrote or deleted while its
// log was being copied. forked is the answer of forkReachesEnd.
func withoutSkewedTraces(p *model.Partition, log *model.Copy, forked bool, traces []model.Loss) []model.Loss {
	return slices.DeleteFunc(traces, func(l model.Loss) bool {
		switch {
		case l.From == nil || l.To == nil:
			return false
		case l.Cause == model.CauseMissingRange:
			return compare.DeletedMeanwhile(p, log, *l.From, *l.To)
		case l.Cause == model.CauseDamage || l.Cause == model.CauseUnclean || *l.From < log.Log.LogEndOffset:
			return false
		}
		if len(l.Epochs) > 0 {
			if left, ok := model.StartAtOrAfter(log, slices.Max(l.Epochs)+1); ok && left < *l.To {
				return false
			}
		}
		isOfStoppedReplica := slices.ContainsFunc(l.Evidence, func(e commitment.Evidence) bool { return e.Kind == commitment.HighWatermarkKind })
		if forked && (isOfStoppedReplica || l.Acknowledged != commitment.AckedUnknown) {
			return false
		}
		if l.Acknowledged != commitment.AckedUnknown {
			// A snapshot of a busy leader looks consistent, although producers went on writing after it was taken.
			if w := log.Disk.Window; !w.Hot() && w.MayBeLater(w.ToMs) {
				compare.AddUndetermined(p, log, *l.From, *l.To, acknowledgedLater)
				return true
			}
		}
		return (log.Hot() || mayPrecedeCommit(log, &l)) && compare.BeyondEnd(p, log, *l.To)
	})
}

// mayPrecedeCommit reports whether a trace comes from a group's commit, and nothing shows that the log was copied after
// that commit. Without a metadata log, only the file times date a copy, and a second copying may have reset them.
func mayPrecedeCommit(log *model.Copy, l *model.Loss) bool {
	undated := log.Disk.Metadata == nil && log.Disk.Window.Times.WhyNone != ""
	return undated && slices.ContainsFunc(l.Evidence, func(e commitment.Evidence) bool { return e.Kind == commitment.GroupCommitKind })
}
