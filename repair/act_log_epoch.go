package repair

import (
	"slices"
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
		s.keep[h.seg] = slices.DeleteFunc(s.keep[h.seg], func(x stretch) bool { return x.soft == h })
		h.soft, h.lost, h.tooNew = false, true, true
		if s.last != nil && s.last.Next() == h.to {
			s.last = h.prev
		}
	}
}

// tooNew tells of such a hole.
func (a *logAction) tooNew(h *hole) error {
	a.Kind, a.Confirm, a.epochs = stronger(a.Kind, Quarantine), true, true
	a.at(h.from)
	l := PlanLoss{From: h.from, To: h.to, HeldBy: []int32{}, Note: "the records are whole, their leader epoch is wrong"}
	if h.records <= h.to-h.from {
		l.Records = &h.records
	}
	parts, err := a.s.lostParts(h, l)
	a.Loses = append(a.Loses, parts...)
	a.say("what claims leader epoch %d, at %s, goes to lost+found", h.epoch, offsetsOf(h.from, h.to))
	return err
}
