package actions

import (
	"fmt"
	"slices"

	"kafsck/diff"
	"kafsck/finding"
	"kafsck/incident"
	"kafsck/repair/internal/assemble"
	"kafsck/repair/internal/epochfile"
	"kafsck/repair/internal/plan"
	"kafsck/replica"
)

// Replicas of a compacted topic are cleaned at different times, so that they need not have the same batches
// around a hole, nor in it. They are one line where their comparison found no fork.

// compacted reports whether holes are normal in this log.
func (w *work) compacted() bool { return w.log.Sparse || w.p.Ruling.Policy == "compact" }

// lacks reports whether the offsets [from, to) between two batches should be there. In a compacted log
// something must say so: an index, the latest value of a key that another replica has there, or that no
// cleaner works on the newest segment.
func (s *surgery) lacks(from, to int64) bool {
	if from >= to || !s.compacted() {
		return from < to
	}
	return s.showsLack(from, to) || slices.ContainsFunc(s.values, func(v replica.Span) bool { return v.From < to && from < v.To })
}

// showsLack is lacks by the files of this replica alone.
func (s *surgery) showsLack(from, to int64) bool {
	return from >= assemble.ActiveBase(s.log) || len(s.orphansIn(from, to)) > 0 ||
		slices.ContainsFunc(s.log.Anomalies.Kept, func(a replica.Anomaly) bool {
			return a.Kind == replica.IndexPointsNowhere && a.From >= from && a.From < to
		})
}

// preallocated reports whether the zeros of a hole in a compacted log fill its segment up to a round size, as
// log.preallocate leaves it, and nothing says that batches are missing there.
func (s *surgery) preallocated(h *hole) bool {
	size := s.size[h.seg]
	return s.compacted() && h.bytes > 0 && h.pos+h.bytes == size && (size%1024 == 0 || size%1000 == 0) && !s.lacks(h.from, h.to)
}

// lostValues are the offsets at which another replica has the latest value of a key, and a copy has not.
func lostValues(p *incident.Partition, c *incident.Copy) (out []replica.Span) {
	for i := range p.Divergences {
		if d := &p.Divergences[i]; d.Kind == diff.RecordLoss && (d.Bad == 0 && d.A == c || d.Bad == 1 && d.B == c) {
			out = append(out, replica.Span{From: d.From, To: d.To})
		}
	}
	return out
}

// forks reports whether this replica or another one parts from some other below an offset.
func (w *work) forks(o *incident.Copy, below int64) bool {
	return slices.ContainsFunc(w.p.Divergences, func(d incident.Divergence) bool {
		mine, theirs := d.A == w.copy || d.B == w.copy, d.A == o || d.B == o
		return (d.Kind == diff.EpochFork || d.Kind == diff.ContentFork || d.Kind == diff.SameEpochConflict) && d.From < below &&
			(mine && theirs || d.Ruled && (d.B == w.copy || d.B == o))
	})
}

// askCleaned fills a hole of a compacted log: with the very batches that its damaged headers name, else from
// the replica that has most there.
func (s *surgery) askCleaned(h *hole) {
	var most int64
	for _, o := range s.others() {
		if !s.p.Ruling.Judged && len(s.p.Errors) > 0 || s.forks(o, h.next.Next()) || o.Log.LogEndOffset < h.to || o.Log.LogStartOffset > max(h.from, s.log.LogStartOffset) {
			continue
		}
		if h.gap && epochfile.IsDamaged(o.Log) && !s.showsLack(h.from, h.to) {
			continue // its values may be the latest only because it cannot read their tombstones
		}
		x := s.within(h, o)
		same := h.named() && x.sum == h.sum && x.bytes == h.bytes
		if same || x.bytes > most {
			h.source, h.taken, h.batches, h.same, most = o, x.blocks, x.batches, same, x.bytes
		}
		if same {
			break
		}
	}
	h.fewer = len(h.taken) > 0 && !h.same && (most < h.bytes || slices.ContainsFunc(lostValues(s.p, h.source), func(v replica.Span) bool {
		return v.From < h.from // the sibling cleaned that value away for a tombstone which neither has now
	}))
}

// named reports whether all bytes of a hole are batches whose headers still tell their offsets.
func (h *hole) named() bool { return h.bytes > 0 && h.wrecked == h.bytes }

// offered is what a sibling has in a hole.
type offered struct {
	blocks  []replica.Block // neighbours of one epoch as one
	batches int
	bytes   int64
	sum     uint32 // of the CRCs
}

// within are a sibling's batches in a hole, none where one of them has a flaw or does not fit between the
// hole's neighbours.
func (s *surgery) within(h *hole, o *incident.Copy) (x offered) {
	epoch := int32(-1)
	if h.prev != nil {
		epoch = h.prev.Epoch
	}
	for b := range s.Blocks(o.Log, h.from, h.to) {
		if h.named() && !slices.ContainsFunc(h.wrecks, func(w replica.Block) bool { return b.Base <= w.Base && w.Base <= b.Last }) {
			continue
		}
		if b.Flaws != 0 || b.Base < h.from || b.Next() > h.to || b.Epoch < epoch || h.next != nil && b.Epoch > h.next.Epoch || len(x.blocks) > maxHoles {
			return offered{}
		}
		if !h.soft && !h.names(&b) && !s.onLine(h, o, &b) {
			return offered{}
		}
		x.blocks, epoch = s.joined(x.blocks, &b), b.Epoch
		x.batches++
		x.bytes += b.Length
		x.sum += b.CRC
	}
	return x
}

// onLine reports whether a sibling's block is one that this log had. A comparison sees no fork that lies in
// the hole itself, so the own epoch file must say so, or the sibling must go on as this log does.
func (s *surgery) onLine(h *hole, o *incident.Copy, b *replica.Block) bool {
	if s.belies(b) || slices.ContainsFunc(h.wrecks, func(w replica.Block) bool {
		return w.Base == b.Base && w.WrittenEpoch > b.Epoch && w.WrittenEpoch <= h.next.Epoch
	}) {
		return false
	}
	return s.log.Loaded.EpochFor(b.Base) == b.Epoch && s.log.Loaded.Has(h.next.Epoch) || o.Log.Lineage.Has(h.next.Epoch)
}

// belies reports whether the own epoch file has a later leader for the offsets of a sibling's block.
func (s *surgery) belies(b *replica.Block) bool {
	f := s.dir.Epochs
	return f != nil && f.Malformed == nil && !b.Legacy && s.log.Loaded.EpochFor(b.Base) > b.Epoch
}

// cleanedOtherwise asks for a word where batches of a replica that was cleaned at another time do not give
// just what this log had.
func (a *logAction) cleanedOtherwise() {
	s := a.s
	if !s.compacted() {
		return
	}
	for _, o := range s.others() {
		var spans []replica.Span
		var other, fewer, hearsay bool
		for _, h := range s.holes {
			if h.source != o {
				continue
			}
			other, fewer = other || !h.same && !h.marker, fewer || h.fewer
			hearsay = hearsay || h.gap && !s.showsLack(h.from, h.to)
			if h.fewer {
				a.Loses = append(a.Loses, plan.PlanLoss{From: h.from, To: h.to, HeldBy: []int32{}, Note: "only some of these: what the other replica no longer has"})
			}
			for _, b := range h.taken {
				spans = append(spans, replica.Span{From: b.Base, To: b.Next()})
			}
		}
		if !other {
			continue
		}
		r, err := diff.Revived(s.copy.Content(), o.Content(), spans, assemble.ActiveBase(s.log))
		if !a.s.Check(err) {
			return
		}
		if said := assemble.DescribeRevival(r, "broker "+o.Broker.Name); said != "" {
			a.Confirm, a.Why = true, a.Why+"; "+said+". Better have the broker fetch this replica anew"
		} else if fewer {
			a.Confirm, a.Why = true, a.Why+fmt.Sprintf("; broker %s has less there than this log had, or was cleaned further: records may be missing all the same, a tombstone or a marker among them", o.Broker.Name)
		} else if hearsay {
			a.Confirm, a.Why = true, a.Why+fmt.Sprintf("; nothing in this replica shows that it lost them: if it is broker %s that lost their tombstones, deleted keys come back", o.Broker.Name)
		}
	}
}

// cleanAgain takes the cleaner's line down to a segment that gets batches which were cleaned at another time.
// Below its line the cleaner takes each key for unique: an old value there would outlive its tombstone.
func (s *surgery) cleanAgain(a *plan.Action, from int64) {
	f := s.t.Dir.CleanerOffsets
	from = max(from, s.start)
	if at, ok := f.Line(s.dir); ok && f.Malformed == nil && at > from && s.copy.State == replica.Live &&
		slices.ContainsFunc(s.holes, func(h *hole) bool { return len(h.taken) > 0 && !h.same && !h.marker && h.from < at }) {
		s.line(a, plan.CleanerOffsets, &from)
	}
}

// valuesBack are the findings of differences that end with this repair: where all that differs in the
// partition is what this replica lacks, and gets.
func (s *surgery) valuesBack() []*found {
	differ := 0
	for i := range s.p.Divergences {
		if k := s.p.Divergences[i].Kind; k != diff.Behind && k != diff.Compaction {
			differ++
		}
	}
	if differ == 0 || differ != len(s.values) || slices.ContainsFunc(s.values, func(v replica.Span) bool { return !s.isRestored(v) }) {
		return nil
	}
	return s.where(s.foundFor[s.p.Name], func(x *found) bool { return x.At.TopicID == s.p.TopicID }, []finding.Code{"divergence", "acked-records-only-on"})
}
