package actions

import (
	"fmt"
	"math"
	"slices"

	"kafsck/incident"
	"kafsck/internal/logread"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair/internal/plan"
	"kafsck/replica"
)

// ask looks for another replica that has what a hole lacks: the same batch on both sides of it, and
// between them whole batches whose epochs lie between theirs. The end of a log is not asked for: its
// leader sends it.
func (s *surgery) ask(h *hole) {
	switch {
	case h.soft:
		s.askEpoch(h)
		return
	case h.next == nil || h.from >= h.to || !h.lost && s.preallocated(h):
		return
	case s.compacted() && !h.marker && !h.unproven && !h.next.Legacy && len(h.unread) == 0:
		s.askCleaned(h)
		return
	}
	for _, o := range s.others() {
		find := s.between
		if h.marker {
			find = s.markerOf
		}
		taken := find(h, o)
		if len(taken) > 0 {
			h.source, h.taken = o, taken
			return
		}
	}
	s.Check(s.chained(h))
}

// others are the live replicas on other brokers that could be read.
func (w *work) others() []*incident.Copy {
	return slices.DeleteFunc(w.p.Live(), func(o *incident.Copy) bool {
		return o == w.copy || o.Err != nil || o.Log == nil || o.Log.Swapped || w.ByDir[o.Dir] == nil
	})
}

// enclosed hands out a sibling's blocks between the two batches around a hole, and reports whether
// it has the same two and each was content with all of them.
func (s *surgery) enclosed(h *hole, o *incident.Copy, each func(b *replica.Block) bool) bool {
	from, met := min(h.from, h.next.Base), h.prev == nil
	if !met {
		from = h.prev.Base
	}
	var before replica.Block
	for b := range s.Blocks(o.Log, from, h.next.Base+1) {
		apart := met && before.Length > 0 && b.Segment == before.Segment && b.Position != before.Position+before.Length
		before = b
		switch {
		case apart: // bytes that are no batch stand there as well: what lies between may be a value's
			return false
		case !met:
			if !b.Same(h.prev) {
				return false
			}
			met = true
		case b.Same(h.next):
			return true
		case b.Flaws != 0 || !each(&b):
			return false
		}
	}
	return false
}

// between are a sibling's batches in a hole, nil where it does not prove them.
func (s *surgery) between(h *hole, o *incident.Copy) []replica.Block {
	h.batches = 0
	fit, dense := h.readable(o), !s.compacted() && !o.Log.Sparse
	var taken []replica.Block // neighbours of one epoch as one
	epoch, at := int32(-1), int64(math.MinInt64)
	if h.prev != nil {
		epoch, at = h.prev.Epoch, h.prev.Next()
	}
	ok := s.enclosed(h, o, func(b *replica.Block) bool {
		if !fit.takes(b) || b.Epoch < epoch || b.Epoch > h.next.Epoch || b.Base < at || dense && len(taken) > 0 && b.Base != at || !h.formatFits(b) || s.belies(b) && !h.names(b) || len(taken) > maxHoles {
			return false
		}
		taken = s.joined(taken, b)
		h.batches++
		epoch, at = b.Epoch, b.Next()
		return true
	})
	if !ok || len(taken) == 0 || !fit.all() || dense && (at != h.next.Base || h.prev != nil && taken[0].Base != h.prev.Next()) {
		return nil
	}
	return taken
}

// markerOf is a sibling's marker at the offset of a hole, nil where it does not prove it. What else it
// has between the same two batches is for its cleaner.
func (s *surgery) markerOf(h *hole, o *incident.Copy) []replica.Block {
	h.batches = 0
	var marker []replica.Block
	ok := s.enclosed(h, o, func(b *replica.Block) bool {
		if b.Control() && b.Base == h.from && b.Last == h.from {
			marker = []replica.Block{*b}
		}
		return b.Epoch >= h.prev.Epoch && b.Epoch <= h.next.Epoch
	})
	if !ok {
		return nil
	}
	h.batches = len(marker)
	return marker
}

// joined adds a sibling's block to those that are taken: to the last one, where that lies right before it, has
// its epoch and goes to the same segment.
func (s *surgery) joined(taken []replica.Block, b *replica.Block) []replica.Block {
	k := len(taken) - 1
	if k < 0 || b.Epoch != taken[k].Epoch || !follows(&taken[k], b) || s.begins(taken[k].Base, b.Base) {
		return append(taken, *b)
	}
	taken[k].Length += b.Length
	taken[k].Last = b.Last
	return taken
}

// follows reports whether a block stands right behind another one.
func follows(a, b *replica.Block) bool {
	return a.Segment == b.Segment && a.Position+a.Length == b.Position
}

// begins reports whether a segment of this log begins, or began, in (from, to].
func (s *surgery) begins(from, to int64) bool {
	return len(s.orphansIn(from+1, to+1)) > 0 || slices.ContainsFunc(s.log.Segments, func(seg *logdir.Segment) bool { return seg.BaseOffset > from && seg.BaseOffset <= to })
}

// holders are the brokers of which another copy has all offsets of [from, to) of this log with the
// same epochs and CRCs.
func (w *work) holders(from, to int64) []int32 {
	out := []int32{}
	for _, o := range w.others() {
		if !o.Broker.Known || o.Broker.ID < 0 || w.cutBelow(o, to) {
			continue
		}
		mine, theirs := logread.Cursor(w.Blocks(w.log, from, to)), logread.Cursor(w.Blocks(o.Log, from, to))
		same := mine.OK
		for same && mine.OK {
			if same = theirs.OK && mine.Block.Same(&theirs.Block); same {
				mine.Advance()
				theirs.Advance()
			}
		}
		mine.Stop()
		theirs.Stop()
		if same && !slices.Contains(out, o.Broker.ID) {
			out = append(out, o.Broker.ID)
		}
	}
	return out
}

// junk is what goes with bytes at the end of a log that are no batch: the offsets up to the high
// watermark, as this copy once had them, nil none.
func (s *surgery) junk(h *hole) *plan.PlanLoss {
	hw, ok := s.t.Dir.HighWatermarks.Line(s.dir)
	if !ok || hw <= h.from {
		return nil
	}
	l := &plan.PlanLoss{From: h.from, To: hw, HeldBy: []int32{}, Note: "no batch stands there; the high watermark says that there were records, and that they were committed"}
	for _, o := range s.others() {
		has := s.continues(o, h.from, hw)
		if has && o.Broker.Known && o.Broker.ID >= 0 && !slices.Contains(l.HeldBy, o.Broker.ID) {
			l.HeldBy = append(l.HeldBy, o.Broker.ID)
		}
	}
	return l
}

// torn tells of a batch whose end never reached this copy, although it was committed: by the header
// that is left of it, and by the high watermark.
func (s *surgery) torn(list []*found) string {
	for _, x := range list {
		if x.Code != "torn-tail" || x.At.From < 0 || x.At.To <= x.At.From {
			continue
		}
		said := ""
		if len(x.Ranges) > 0 { // of the header; At reaches up to the high watermark where that is higher
			said = "; by its header the torn batch held " + words.Offsets(x.Ranges[0].From, x.Ranges[0].To)
		}
		if hw, ok := s.t.Dir.HighWatermarks.Line(s.dir); ok && hw > x.At.From {
			said += fmt.Sprintf("; %s not in this copy, and committed by its high watermark, %d", words.Offsets(x.At.From, hw)+words.Plural(hw-x.At.From, " is", " are"), hw)
		} else {
			said += fmt.Sprintf("; %s not in this copy", words.Offsets(x.At.From, x.At.To)+words.Plural(x.At.To-x.At.From, " is", " are"))
		}
		var whole []string
		for _, o := range s.others() {
			has := s.continues(o, x.At.From, x.At.To)
			if has {
				whole = append(whole, o.Broker.Name)
			}
		}
		if len(whole) == 0 {
			return said + ": no other copy here has them whole either; where one has, it must lead, not this one"
		}
		if len(whole) > 1 {
			return said + fmt.Sprintf(": brokers %s have them whole, and one of them must lead, not this one", words.List(whole))
		}
		return said + fmt.Sprintf(": broker %s has them whole and must lead, not this one", whole[0])
	}
	return ""
}

// continues reports whether another replica has the last batch that stays here, and behind it whole
// batches for all offsets of [from, to).
func (s *surgery) continues(o *incident.Copy, from, to int64) bool {
	at := from
	if s.last != nil {
		at = s.last.Base
	}
	met := s.last == nil
	for b := range s.Blocks(o.Log, at, to) {
		switch {
		case !met:
			if !b.Same(s.last) {
				return false
			}
			met = true
		case b.Flaws != 0 || b.Base > from && !o.Log.Sparse:
			return false
		default:
			from = b.Next()
		}
	}
	return met && from >= to
}
