package actions

import (
	"slices"

	"kafsck/epoch"
	"kafsck/internal/words"
	"kafsck/repair/internal/plan"
	"kafsck/replica"
)

// unfollowable takes batches out of what stays whose leader epoch is wrong and above all of the log, where
// no other replica has them right. Their records are whole, but no replica works with them: a recovery obeys
// the epoch and drops the entries behind it (LogSegment.recover), and a follower of 4.3.1 never fetches past
// it. A header is never patched, so they go, with a word.
func (s *surgery) unfollowable() {
	for _, h := range slices.Backward(s.holes) {
		if !h.soft || len(h.taken) > 0 || h.epoch <= s.lineage.Latest() {
			continue
		}
		for i := int(h.seg); i < len(s.keep) && s.log.Segments[i].BaseOffset < h.to; i++ {
			s.keep[i] = slices.DeleteFunc(s.keep[i], func(x stretch) bool { return x.soft == h })
		}
		h.soft, h.lost, h.tooNew = false, true, true
		if s.last != nil && s.last.Next() == h.to {
			s.last = h.prev
		}
	}
}

// tooNew tells of such a hole.
func (a *logAction) tooNew(h *hole) {
	a.Kind, a.Confirm, a.epochs = stronger(a.Kind, plan.Quarantine), true, true
	a.at(h.from)
	l := plan.PlanLoss{From: h.from, To: h.to, HeldBy: []int32{}, Note: "the records are whole, their leader epoch is wrong"}
	if h.records <= h.to-h.from {
		l.Records = &h.records
	}
	parts := a.s.lostParts(h, l)
	a.Loses = append(a.Loses, parts...)
	a.say("what claims leader epoch %d, at %s, goes to lost+found", h.epoch, words.Offsets(h.from, h.to))
}

// askEpoch looks for another replica that has the very batches of a soft hole under an epoch that fits.
func (s *surgery) askEpoch(h *hole) {
	for _, o := range s.others() {
		x := s.within(h, o)
		if x.batches > 0 && x.sum == h.sum {
			h.source, h.taken, h.batches, h.same = o, x.blocks, x.batches, true
			break
		}
	}
}

// fileFits reports whether the epoch file, as it lies there, has the right epoch for every batch of the
// result from the log start on. Then it knows better than what was rebuilt from the damaged log.
func (s *surgery) fileFits(placed []replica.Block) bool {
	f := s.dir.Epochs
	if f == nil || f.Malformed != nil || len(f.Entries) == 0 || !slices.Equal(epoch.Load(f.Entries), f.Entries) {
		return false
	}
	runs := slices.Clone(s.runs)
	for _, b := range placed {
		runs = append(runs, epoch.Range{Epoch: b.Epoch, From: b.Base, To: b.Next()})
	}
	old := epoch.Cache(f.Entries)
	return !slices.ContainsFunc(runs, func(r epoch.Range) bool {
		return r.To > s.start && (old.EpochFor(max(r.From, s.start)) != r.Epoch || old.EpochFor(r.To-1) != r.Epoch)
	})
}
