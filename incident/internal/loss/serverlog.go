package loss

import (
	"fmt"
	"slices"
	"time"

	"kafsck/commitment"
	"kafsck/epoch"
	"kafsck/incident/internal/model"
	"kafsck/internal/base/spans"
	"kafsck/kraft"
	"kafsck/replica"
	"kafsck/serverlog"
)

// truncationTraces finds truncations in the server logs whose records the leader does not have again. It
// enters their explained offsets in the account.
func (j *Finder) truncationTraces(a *account) (out []model.Loss, err error) {
	leader, all := a.leader, truncationsOf(j.p.ServerLines)
	for _, t := range all {
		if afterTheCopies(j.p, leader, &t) {
			j.ignored.add(&t)
			continue
		}
		inferFollowedEpoch(j.p, leader, &t)
		epochs := epochsCut(j.p, leader, &t)
		lost, err := lostOf(leader, &t, epochs, j.p.Compacted())
		if err != nil {
			return nil, err
		}
		if len(lost) == 0 {
			continue
		}
		explained, err := explainedOffsets(j.p, leader, &t, epochs, all)
		if err != nil {
			return nil, err
		}
		for _, s := range explained {
			a.explained = append(a.explained, truncationTrace(j.p, leader, &t, s, epochs))
		}
		for _, s := range lost {
			for _, piece := range t.pieces(s) {
				l := truncationTrace(j.p, leader, &t, piece, epochs)
				if lost, err := withoutResent(leader, t.to, &l); err != nil {
					return nil, err
				} else if lost {
					out = append(out, l)
				}
			}
		}
	}
	return out, nil
}

// afterTheCopies reports whether a truncation happened after these directories were copied: the epoch that
// the broker followed is newer than all they know or, where no epoch is known, the clock of the line is
// past the newest file of the leader's disk and of the disk that it was cut on. (The former may have been
// idle for long.)
func afterTheCopies(p *model.Partition, leader *model.Copy, t *truncation) bool {
	newest := leader.Log.LatestEpoch()
	for _, e := range leader.Log.Checkpoint {
		newest = max(newest, e.Epoch)
	}
	if last := p.Metadata.Last(); last != nil {
		newest = max(newest, last.LeaderEpoch)
	}
	if t.epoch >= 0 && newest >= 0 {
		return t.epoch > newest
	}
	at := t.lines[len(t.lines)-1].TimeMs
	written := leader.Disk.Newest
	for _, c := range p.ReadableLive() {
		if c.Broker.Known && c.Broker.ID == t.broker && c.Disk.Newest.After(written) {
			written = c.Disk.Newest
		}
	}
	return at >= 0 && !written.IsZero() && at > written.UnixMilli()+model.CopySlack.Milliseconds()
}

// inferFollowedEpoch infers the epoch that a broker followed when it truncated: the leader starts an epoch
// at exactly that offset, and no later election forked the log again.
func inferFollowedEpoch(p *model.Partition, leader *model.Copy, t *truncation) {
	if t.epoch >= 0 || !t.split {
		return
	}
	i := slices.IndexFunc(leader.Log.Lineage, func(r epoch.Range) bool { return r.Epoch >= 0 && r.From == t.to && t.to > 0 })
	if i < 0 {
		return
	}
	e := leader.Log.Lineage[i].Epoch
	if p.Metadata.Part != nil && slices.ContainsFunc(p.Metadata.Part.Changes, func(c kraft.Change) bool { return c.LeaderEpoch > e && (c.Unclean || c.Uncertain) }) {
		return
	}
	t.epoch = e
}

// unknownEnd marks a range whose end was not logged.
const unknownEnd = int64(1)<<62 - 1

// epochsCut are the leader epochs, by the metadata, that the records cut off can be of.
// Empty without metadata.
func epochsCut(p *model.Partition, leader *model.Copy, t *truncation) []int32 {
	out := []int32{}
	if p.Metadata.Part == nil || t.epoch < 0 {
		return out
	}
	oldest, newest := t.oldest, t.newest
	if oldest < 0 {
		oldest = leader.Log.Lineage.At(t.to - 1)
	}
	if newest < oldest || newest >= t.epoch {
		newest = t.epoch - 1
	}
	for _, c := range p.Metadata.Part.Changes {
		if c.Leader >= 0 && c.LeaderEpoch >= oldest && c.LeaderEpoch <= newest && !slices.Contains(out, c.LeaderEpoch) {
			out = append(out, c.LeaderEpoch)
		}
	}
	return out
}

// lostOf returns the parts of what was cut off that the leader's log cannot hold: it has records there of
// another epoch than the ones cut off, or it ends below. Where no epoch is known, only a leader that
// refused the offsets, and the broker that cut them off, are known not to have had them.
func lostOf(leader *model.Copy, t *truncation, epochs []int32, compacted bool) ([]replica.Span, error) {
	from, to := max(t.to, leader.Log.LogStartOffset), t.end
	switch {
	case to < 0 && t.split:
		to = t.watermark // nothing shows that records lay above it
	case to < 0:
		to = unknownEnd
	}
	if from >= to {
		return nil, nil
	}
	whole := []replica.Span{{From: from, To: to}}
	if t.epoch < 0 || leader.Log.LatestEpoch() < 0 {
		if compacted {
			return nil, nil // without epochs, records that the leader has cleaned away look lost
		}
		if t.leader != serverlog.NotSaid && leader.Broker.Known && (leader.Broker.ID == t.broker || leader.Broker.ID == t.leader) {
			return writtenSince(leader, t, whole)
		}
		if t.split {
			// The log had forked here, so only older records of the leader can be the same.
			return writtenSince(leader, t, whole)
		}
		return nil, nil
	}
	wasCut := func(e int32) bool { return e < t.epoch && (len(epochs) == 0 || slices.Contains(epochs, e)) }
	for _, r := range leader.Log.Lineage {
		if wasCut(r.Epoch) {
			whole = spans.Remove(whole, r.From, r.To)
		}
	}
	if compacted {
		// The cleaner may have removed all batches of an epoch, or those at its ends.
		for i, e := range leader.Log.Loaded {
			to := leader.Log.LogEndOffset
			if i+1 < len(leader.Log.Loaded) {
				to = leader.Log.Loaded[i+1].StartOffset
			}
			if wasCut(e.Epoch) {
				whole = spans.Remove(whole, e.StartOffset, to)
			}
		}
	}
	return whole, nil
}

// writtenSince removes what the leader's log holds from before the cut, by the records' own times: without
// epochs these may be the very records.
func writtenSince(leader *model.Copy, t *truncation, list []replica.Span) ([]replica.Span, error) {
	at := t.lines[len(t.lines)-1].TimeMs
	for b, err := range leader.Content().Blocks(list[0].From, list[0].To) {
		if err != nil {
			return nil, err
		}
		if at < 0 || b.MaxTimestamp < at {
			list = spans.Remove(list, b.Base, b.Next())
		}
	}
	return list, nil
}

// pieces cuts a lost range at the broker's high watermark.
func (t *truncation) pieces(s replica.Span) []replica.Span {
	if s.From < t.watermark && t.watermark < s.To {
		return []replica.Span{{From: s.From, To: t.watermark}, {From: t.watermark, To: s.To}}
	}
	return []replica.Span{s}
}

func truncationTrace(p *model.Partition, leader *model.Copy, t *truncation, s replica.Span, epochs []int32) model.Loss {
	last := &t.lines[len(t.lines)-1]
	who := fmt.Sprintf("broker %d", t.broker)
	if t.broker < 0 {
		who = "an unidentified broker"
	}
	claim := fmt.Sprintf("%s truncated its log to offset %d%s", who, t.to, clockOf(last))
	if t.epoch >= 0 {
		claim += fmt.Sprintf(", following the leader of epoch %d", t.epoch)
	}
	e := commitment.Evidence{Kind: commitment.ServerLogKind, Says: commitment.Unknown, Source: last.Source()}
	switch {
	case s.To <= t.watermark:
		e.Says = commitment.Yes
		e.Claim = claim + fmt.Sprintf("; its high watermark was %d, so these records were committed", t.watermark)
	case t.end < 0:
		e.Claim = claim + "; the server log does not say where the log ended before, so records may have been removed"
	case t.watermark >= 0:
		e.Claim = claim + fmt.Sprintf("; the log had ended at %d, with high watermark %d, so these records may not have been replicated", t.end, t.watermark)
	default:
		e.Claim = claim + fmt.Sprintf("; the log had ended at %d, and it is unknown whether these records were replicated", t.end)
	}
	to := new(s.To)
	if s.To == unknownEnd {
		to = nil
	}
	evidence := []commitment.Evidence{e}
	if proof, ok := neverCommitted(p, t, epochs); ok {
		evidence = append(evidence, proof)
	}
	cause, election := traceCause(p, leader, s.From, epochs...)
	l := trace(new(s.From), to, commitment.Weigh(evidence), cause, evidence...)
	l.Epochs, l.ToExact = slices.Clone(epochs), to != nil && (t.end >= 0 || s.To < t.watermark)
	l.Election = election
	return l
}

// clockOf says when a line was written, by the writer's clock.
func clockOf(l *model.LogLine) string {
	if l.TimeMs < 0 {
		return ""
	}
	return " at " + time.UnixMilli(l.TimeMs).UTC().Format("2006-01-02 15:04:05.000Z") + " by the broker's clock"
}

// neverCommitted is the proof against records that a follower cut off: the leader
// that it followed, and every one between, was elected cleanly, so it had all that was
// committed, and its log had diverged from there on.
func neverCommitted(p *model.Partition, t *truncation, epochs []int32) (commitment.Evidence, bool) {
	if len(epochs) == 0 || p.Stale {
		return commitment.Evidence{}, false
	}
	e := slices.Min(epochs)
	reached, last := false, (*kraft.Change)(nil)
	for i := range p.Metadata.Part.Changes {
		c := &p.Metadata.Part.Changes[i]
		reached = reached || c.LeaderEpoch == e
		if c.LeaderEpoch <= e || c.LeaderEpoch > t.epoch || !c.LeaderWritten || c.Leader < 0 {
			continue
		}
		if !reached || c.Unclean || c.Uncertain || last == nil && uncleanRestart(p, e, c) {
			return commitment.Evidence{}, false
		}
		last = c
	}
	if last == nil {
		return commitment.Evidence{}, false
	}
	return commitment.Evidence{Kind: commitment.CleanElectionKind, Says: commitment.No, Source: metadataSource(p, last.Offset),
		Claim: fmt.Sprintf("broker %d was elected cleanly for epoch %d without the records from offset %d on, so they were never committed", last.Leader, last.LeaderEpoch, t.to)}, true
}
