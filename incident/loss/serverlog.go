package loss

import (
	"fmt"
	"slices"
	"time"

	"kafsck/diff"
	"kafsck/epoch"
	"kafsck/format/kraft"
	"kafsck/format/serverlog"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// truncationTraces returns the records that brokers truncated according to their server logs, and that the leader does
// not have. It also tells the account which truncated offsets are no loss.
func (j *Finder) truncationTraces(a *account) (out []model.Loss, err error) {
	p := j.p
	leader, all := a.leader, truncationsOf(p.ServerLines)
	for _, t := range all {
		if afterTheCopies(p, leader, &t) {
			j.ignored.add(&t)
			continue
		}
		boundEpochs(leader, &t)
		inferFollowedEpoch(p, leader, &t)
		epochs := epochsCut(p, leader, &t)
		lost, err := lostOf(p, leader, &t, epochs)
		if err != nil {
			return nil, err
		}
		lost = t.keepOpen(lost)
		if len(lost) == 0 {
			continue
		}
		if predatesMetadata(p, &t) {
			j.ignored.addUnjudged(1)
			continue
		}
		explained, err := explainedOffsets(p, leader, &t, epochs, all)
		if err != nil {
			return nil, err
		}
		for _, s := range explained {
			a.explained = append(a.explained, truncationTrace(p, leader, &t, s, epochs))
		}
		for _, s := range lost {
			for _, piece := range t.pieces(s) {
				l := truncationTrace(p, leader, &t, piece, epochs)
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

// afterTheCopies reports whether a truncation happened after the directories were copied. That is the case if the
// broker followed an epoch that is newer than all they know. If no epoch is known, the time of the line must be after
// the newest files of both the leader's disk and the truncating broker's. The leader's disk alone is not enough,
// because it may have been idle for a long time.
func afterTheCopies(p *model.Partition, leader *model.Copy, t *truncation) bool {
	newest := leader.Log.LatestEpoch()
	for _, e := range leader.Log.Credible() {
		newest = max(newest, e.Epoch)
	}
	if last := p.Metadata.Last(); last != nil {
		newest = max(newest, last.LeaderEpoch)
	}
	if t.epoch >= 0 && newest >= 0 {
		return t.epoch > newest
	}
	at := lists.Last(t.lines).TimeMs
	written := leader.Disk.Newest
	for _, c := range p.ReadableLive() {
		if c.Broker.Is(t.broker) && c.Disk.Newest.After(written) {
			written = c.Disk.Newest
		}
	}
	return at >= 0 && !written.IsZero() && at > written.UnixMilli()+model.CopySlack.Milliseconds()
}

// boundEpochs narrows the epochs of a truncation by the leader's log. The leader answers with its newest epoch that is not
// above the follower's last one (KIP-279), so the truncated records are older than its next epoch. That identifies the
// election without the lines of state-change.log, and without a clock.
func boundEpochs(leader *model.Copy, t *truncation) {
	if t.oldest < 0 {
		t.oldest = leader.Log.Epochs().At(t.to - 1)
	}
	next := epochAfter(leader, t.oldest)
	if !t.isAnswered || next < 0 {
		return
	}
	if t.epoch < 0 && leader.EpochAt(t.to) != t.oldest { // a leader that crashes can keep its epoch
		t.epoch = next
	}
	if t.newest < t.oldest {
		t.newest = next - 1
	}
}

// predatesMetadata reports whether the election before a truncation is older than the metadata, and nothing suggests that
// it lost records. Server logs are often kept much longer, and every change of leader under load leaves such a line.
func predatesMetadata(p *model.Partition, t *truncation) bool {
	if len(p.Changes) == 0 || t.epoch < 0 || t.watermark > t.to {
		return false
	}
	first := &p.Changes[0]
	return t.epoch <= first.LeaderEpoch && !first.Recovering && !loggedDoubt(p, t.oldest, t.epoch)
}

// inferFollowedEpoch infers the epoch that a broker followed when it truncated: the leader starts an epoch
// at exactly that offset, and no later election forked the log again.
func inferFollowedEpoch(p *model.Partition, leader *model.Copy, t *truncation) {
	if t.epoch >= 0 || !t.split {
		return
	}
	run, found := lists.Find(leader.Log.Lineage, func(r epoch.Range) bool { return r.Epoch >= 0 && r.From == t.to && t.to > 0 })
	if !found {
		return
	}
	e := run.Epoch
	mayHaveForked := func(c kraft.Change) bool { return c.LeaderEpoch > e && (c.Unclean || c.Uncertain) }
	if p.Metadata.Part != nil && slices.ContainsFunc(p.Changes, mayHaveForked) {
		return
	}
	t.epoch = e
}

// unknownEnd marks a range whose end was not logged.
const unknownEnd = int64(1)<<62 - 1

// epochsCut returns the leader epochs in which the truncated records can have been written. It is empty without
// metadata.
func epochsCut(p *model.Partition, leader *model.Copy, t *truncation) []int32 {
	out := []int32{}
	if p.Metadata.Part == nil || t.epoch < 0 {
		return out
	}
	oldest, newest := t.oldest, t.newest
	if newest < oldest || newest >= t.epoch {
		newest = t.epoch - 1
	}
	for _, c := range kraft.ChangesBetween(p.Changes, oldest, newest) {
		if c.Leader >= 0 {
			out = append(out, c.LeaderEpoch)
		}
	}
	return slices.Compact(out)
}

// lostOf returns the truncated offsets whose records the leader cannot have, because its log ends below them or has
// another epoch there. Without epochs, the offsets count only if the line shows a fork, or if the leader is the broker
// that truncated them or the one that it followed.
func lostOf(p *model.Partition, leader *model.Copy, t *truncation, epochs []int32) ([]replica.Span, error) {
	log := leader.Log
	compacted := p.Compacted()
	from, to := max(t.to, log.LogStartOffset), t.end
	remote := p.RemotePartOf(leader).Epochs
	if len(remote) > 0 && t.epoch >= 0 {
		from = max(t.to, remote[0].From)
	}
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
	if t.epoch < 0 || log.LatestEpoch() < 0 {
		if compacted {
			return nil, nil // without epochs, records that the leader has cleaned away look lost
		}
		// The present leader has made this truncation itself, or was the leader for which it was made.
		leaderTookPart := leader.Broker.Known && (leader.Broker.ID == t.broker || leader.Broker.ID == t.leader)
		if t.leader != serverlog.NotSaid && leaderTookPart {
			return writtenSince(leader, t, whole)
		}
		if t.split {
			// The log had forked here, so only older records of the leader can be the same.
			return writtenSince(leader, t, whole)
		}
		return nil, nil
	}
	wasCut := func(e int32) bool { return e < t.epoch && (len(epochs) == 0 || slices.Contains(epochs, e)) }
	var kept []replica.Span
	for _, r := range slices.Concat(remote, log.Lineage) {
		if wasCut(r.Epoch) {
			kept = append(kept, replica.Span{From: r.From, To: r.To})
		}
	}
	if compacted {
		// The cleaner may have removed all batches of an epoch, or those at its ends.
		epochs := log.CredibleLoaded()
		for i, e := range epochs {
			to := log.LogEndOffset
			if i+1 < len(epochs) {
				to = epochs[i+1].StartOffset
			}
			if wasCut(e.Epoch) {
				kept = append(kept, replica.Span{From: e.StartOffset, To: to})
			}
		}
	}
	return spans.Without(whole, kept), nil
}

// writtenSince removes from list the offsets at which the leader has records from before the truncation. Without
// epochs, only their timestamps can show that they are not the truncated records.
func writtenSince(leader *model.Copy, t *truncation, list []replica.Span) ([]replica.Span, error) {
	at := lists.Last(t.lines).TimeMs
	var older []replica.Span
	for b, err := range diff.Exact(leader.Content()).Blocks(list[0].From, list[0].To) {
		if err != nil {
			return nil, err
		}
		if at < 0 || b.MaxTimestamp < at {
			older = spans.Append(older, replica.Span{From: b.Base, To: b.Next()})
		}
	}
	return spans.Without(list, older), nil
}

// keepOpen corrects the lost offsets of a truncation without an end. Only its first record is known to have existed, so
// it is one open range if the leader lacks that record, and otherwise none.
func (t *truncation) keepOpen(lost []replica.Span) []replica.Span {
	switch {
	case len(lost) == 0 || lists.Last(lost).To != unknownEnd:
		return lost
	case lost[0].From > t.to:
		return nil
	}
	return []replica.Span{{From: t.to, To: unknownEnd}}
}

// pieces cuts a lost range at the broker's high watermark.
func (t *truncation) pieces(s replica.Span) []replica.Span {
	if s.From < t.watermark && t.watermark < s.To {
		return []replica.Span{{From: s.From, To: t.watermark}, {From: t.watermark, To: s.To}}
	}
	return []replica.Span{s}
}

func truncationTrace(p *model.Partition, leader *model.Copy, t *truncation, s replica.Span, epochs []int32) model.Loss {
	last := lists.LastOrNil(t.lines)
	who := fmt.Sprintf("broker %d", t.broker)
	if t.broker < 0 {
		who = "an unidentified broker"
	}
	claim := fmt.Sprintf("%s truncated its log to offset %d%s", who, t.to, clockOf(last))
	if t.epoch >= 0 {
		claim += fmt.Sprintf(", after the election for epoch %d", t.epoch)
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
	evidence := []commitment.Evidence{e}
	if proof, ok := neverCommitted(p, leader, t, epochs); ok {
		evidence = append(evidence, proof)
	}
	cause, election := traceCause(p, leader, s.From, epochs...)
	l := trace(s.From, s.To, cause, evidence...)
	if s.To == unknownEnd {
		l.To = nil
		l.Records = nil
	}
	hasEnd := t.end >= 0 && !t.mayEndLater
	l.Epochs = slices.Clone(epochs)
	l.ToExact = l.To != nil && (hasEnd || s.To < t.watermark)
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

// neverCommitted returns proof that the records which a follower truncated were never committed.
func neverCommitted(p *model.Partition, leader *model.Copy, t *truncation, epochs []int32) (commitment.Evidence, bool) {
	if t.watermark > t.to {
		return commitment.Evidence{}, false
	}
	if t.isAnswered && t.newest == t.oldest && !isInMetadata(p, t.oldest) {
		return loggedFailover(p, t.oldest, t.to)
	}
	if len(epochs) == 0 {
		return commitment.Evidence{}, false
	}
	until := t.epoch
	if next := epochAfter(leader, slices.Max(epochs)); next >= 0 {
		until = min(until, next)
	}
	oldest := slices.Min(epochs)
	if t.isAnswered { // the metadata may begin later
		oldest = t.oldest
	}
	last := cleanSuccession(p, oldest, until)
	isExplained := slices.ContainsFunc(epochs, func(e int32) bool { return !inheritsEpoch(p, e, until) })
	if last == nil || !isExplained {
		return commitment.Evidence{}, false
	}
	return commitment.Evidence{Kind: commitment.CleanElectionKind, Says: commitment.No, Source: metadataSource(p, last.Offset),
		Claim: fmt.Sprintf("broker %d was elected cleanly for epoch %d without the records from offset %d on, so they were never committed", last.Leader, last.LeaderEpoch, t.to)}, true
}
