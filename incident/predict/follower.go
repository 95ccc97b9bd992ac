package predict

import (
	"cmp"

	"kafsck/broker"
	"kafsck/diff"
	"kafsck/incident/model"
	"kafsck/replica"
)

// predictTruncation predicts what a replica does when it follows a leader that leads in epoch e.
func (w *leaderPrediction) predictTruncation(leader, follower *loadedCopy, e int32) (model.FollowerFate, error) {
	f := model.FollowerFate{Copy: follower.copy, State: follower.asIs, Offline: follower.offline, Base: -1}
	era := w.version.Era()
	asItLeads := leader.asIs
	if leader.repairs {
		asItLeads = leader.repaired
	}
	asIs := broker.Truncate(era, broker.BecomeLeader(asItLeads, e), follower.asIs)
	w.otherEras(broker.BecomeLeader(asItLeads, e), follower.asIs, asIs)
	f.Truncation = asIs
	var err error
	if leader.same && follower.same {
		if f.Kept, err = w.remainingDifferences(leader.copy, follower.copy, asIs.To); err != nil {
			return f, err
		}
	} else {
		repaired := broker.Truncate(era, broker.BecomeLeader(leader.repaired, e), follower.repaired)
		other := model.Alternative{Truncation: repaired}
		offline := cmp.Or(follower.offline, leader.offline)
		if w.opt.Repaired {
			f.State, f.Offline, f.Truncation = follower.repaired, "", repaired
			other = model.Alternative{Truncation: asIs, Offline: offline}
		}
		if f.Kept, err = w.remainingDifferences(leader.copy, follower.copy, f.To); err != nil {
			return f, err
		}
		if other.To != f.To || other.Stuck != f.Stuck || other.Rebuild != f.Rebuild || offline != "" {
			if other.Kept, err = w.remainingDifferences(leader.copy, follower.copy, other.To); err != nil {
				return f, err
			}
			f.Otherwise = &other
		}
	}
	if f.Offline != "" {
		return f, nil
	}
	return f, w.measure(leader.copy, leader.asIs.LogEnd, &f)
}

// otherEras sets eraMatters if the follower would truncate differently under another release that the cluster may run.
func (w *leaderPrediction) otherEras(leader, follower broker.State, t broker.Truncation) {
	if w.hint == nil || len(w.hint.Brokers) == 0 {
		return // every release with KRaft does the same
	}
	for _, era := range []broker.Era{broker.KIP101, broker.KIP279, broker.FetchEra} {
		other := broker.Truncate(era, leader, follower)
		w.eraMatters = w.eraMatters || other.To != t.To || other.Rebuild != t.Rebuild || other.Stuck != t.Stuck
	}
}

// remainingDifferences returns the ranges below the offset to in which the two replicas differ. A truncation at that
// offset does not remove them.
func (w *leaderPrediction) remainingDifferences(leader, follower *model.Copy, to int64) (out []model.KeptRange, err error) {
	key := [2]*model.Copy{leader, follower}
	if follower.Index < leader.Index {
		key = [2]*model.Copy{follower, leader}
	}
	ds, known := w.pairs[key]
	if !known {
		var err error
		ds, err = diff.Pair(key[0].Content(), key[1].Content(), w.DiffOptions())
		if err != nil {
			return nil, err
		}
		w.pairs[key] = ds
	}
	for _, d := range ds {
		switch d.Kind {
		case diff.EpochFork, diff.ContentFork, diff.SameEpochConflict, diff.Damaged, diff.MissingRange:
			if end := min(d.To, to); d.From < end {
				out = append(out, model.KeptRange{From: d.From, To: end, Kind: d.Kind})
			}
		}
	}
	return out, nil
}

// measure counts what a follower drops and fetches.
func (w *leaderPrediction) measure(leader *model.Copy, end int64, f *model.FollowerFate) (err error) {
	holder, from := f.Copy, f.To
	if f.Rebuild {
		from, holder = f.Copy.Log.LogStartOffset, leader
	}
	for b, err := range holder.Blocks(f.To, f.To+1) {
		if err != nil {
			return err
		}
		if b.Base < f.To {
			f.Base = b.Base
		}
	}
	f.BelowHighWatermark = !f.Rebuild && f.To < f.State.HighWatermark
	if from < f.State.LogEnd {
		gone := replica.Span{From: from, To: f.State.LogEnd}
		if f.ThrownAway, f.ThrownAwayBytes, err = recordsAndBytes(f.Copy, []replica.Span{gone}); err != nil {
			return err
		}
		left := leader // the leader's log as its start leaves it
		if end < leader.Log.LogEndOffset {
			left = Clip(w.Partition, leader, end)
		}
		again, err := diff.Held(f.Copy.Content(), left.Content(), []replica.Span{gone})
		if err != nil {
			return err
		}
		if f.Again, _, err = recordsAndBytes(f.Copy, again); err != nil {
			return err
		}
		if !f.Rebuild && f.Base >= 0 {
			leaveHole(f)
		}
	}
	if !f.Stuck {
		f.FetchBytes, err = bytesBetween(leader, f.To, end)
	}
	return err
}

// leaveHole handles a truncation inside a batch. Kafka drops the entire batch, but keeps the truncation offset as its
// log end in memory. New records are appended from there, so the offsets in between stay empty (LogSegment.truncateTo,
// LocalLog.truncateTo).
func leaveHole(f *model.FollowerFate) {
	kept := f.Kept[:0]
	for _, k := range f.Kept {
		if k.To = min(k.To, f.Base); k.From < k.To {
			kept = append(kept, k)
		}
	}
	f.Kept = append(kept, model.KeptRange{From: f.Base, To: f.To, Kind: diff.MissingRange})
}

// recordsAndBytes counts the records of the intact batches in spans, and the bytes of all batches there.
func recordsAndBytes(c *model.Copy, spans []replica.Span) (records, bytes int64, err error) {
	for _, s := range spans {
		for b, err := range c.Blocks(s.From, s.To) {
			if err != nil {
				return 0, 0, err
			}
			bytes += b.Length
			if !b.Whole() {
				continue
			}
			n, err := diff.CountRecords(c.Content(), &b, max(b.Base, s.From), min(b.Next(), s.To))
			if err != nil {
				return 0, 0, err
			}
			records += n
		}
	}
	return records, bytes, nil
}

// bytesBetween returns the size of the batches that have an offset in [from, to). It reads only the first and the last
// of their segments, and uses the file sizes of the others.
func bytesBetween(c *model.Copy, from, to int64) (int64, error) {
	if from >= to {
		return 0, nil
	}
	var n int64
	l, first := c.Log, -1
	for b, err := range c.Blocks(from, to) {
		if err != nil {
			return 0, err
		}
		if first < 0 {
			first = b.Segment
		}
		if b.Segment != first {
			break
		}
		n += b.Length
	}
	last := first
	for i, s := range l.Segments {
		if i > first && s.BaseOffset < to {
			last = i
		}
	}
	if first < 0 || first == last {
		return n, nil
	}
	for _, s := range l.Segments[first+1 : last] {
		n += max(s.Log.Size, 0)
	}
	for b, err := range c.Blocks(l.Segments[last].BaseOffset, to) {
		if err != nil {
			return 0, err
		}
		if b.Segment == last {
			n += b.Length
		}
	}
	return n, nil
}
