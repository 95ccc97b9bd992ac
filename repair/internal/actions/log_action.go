package actions

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"kafsck/internal/words"
	"kafsck/repair/internal/plan"
	"kafsck/replica"
)

// logAction is the one action of a directory's .log files while it is put together, place by place.
type logAction struct {
	plan.Action
	s       *surgery
	does    []string // a clause for each place
	changed int64    // first offset at which another record stands than before, -1 none
	tails   int64    // bytes that are cut behind last batches
	reach   int64    // the log end where these are the log's last, else -1
	choice  bool     // nothing tells which of two batches is right
	junk    bool     // bytes go from the end that no crash leaves
	epochs  bool     // whole batches go for their leader epoch
	// Of batches whose records cannot be read: some are taken from a sibling, some are cut out.
	read, unread bool
}

// act makes that action, and all that follows from it.
func (s *surgery) act(list []*found, cut *truncation, why string) {
	results := s.assemble()
	if !slices.ContainsFunc(results, func(r result) bool { return r.changed || r.drop }) {
		return
	}
	a := &logAction{s: s, changed: -1, reach: -1,
		Action: plan.Action{Kind: plan.CutTail, Why: why, Undo: "the old files are in the input, and what the result lacks of them in lost+found"}}
	for _, h := range s.holes {
		a.hole(h)
		a.doubles(h)
	}
	a.turns()
	a.end()
	s.spans(a.Loses)
	a.explain(list)
	a.cleanedOtherwise()
	s.derive(&a.Action, results, a.changed)
	for _, r := range results { // where the first segments go, the log begins behind them
		if !r.drop {
			s.work.start = max(s.work.start, r.base)
			break
		}
	}
	var answers []*found
	for _, x := range list {
		if s.answers(x) {
			answers = append(answers, x)
		}
	}
	answers = append(answers, s.valuesBack()...)
	if cut != nil && s.cutFrom >= 0 {
		answers = append(answers, cut.answers...)
	}
	s.add(s.t, s.dir, a.Action, answers)
}

// spans notes which offsets are whole again, and which are not.
func (s *surgery) spans(loses []plan.PlanLoss) {
	for _, h := range s.holes {
		switch {
		case len(h.taken) > 0 && !h.fewer:
			s.restored = append(s.restored, replica.Span{From: h.from, To: h.to})
		case h.soft:
		case h.next == nil:
			s.lacking = append(s.lacking, replica.Span{From: h.from, To: math.MaxInt64})
		case h.from < h.to:
			s.lacking = append(s.lacking, replica.Span{From: h.from, To: h.to})
		}
	}
	for _, b := range s.turned {
		s.restored = append(s.restored, replica.Span{From: b.Base, To: b.Next()})
	}
	for _, l := range loses {
		s.lacking = append(s.lacking, replica.Span{From: l.From, To: l.To})
	}
}

// isRestored reports whether some offsets are whole again.
func (s *surgery) isRestored(v replica.Span) bool {
	return slices.ContainsFunc(s.restored, func(r replica.Span) bool { return r.From <= v.From && v.To <= r.To })
}

// at notes that the log is another from an offset on.
func (a *logAction) at(offset int64) {
	if a.changed < 0 || offset < a.changed {
		a.changed = offset
	}
}

func (a *logAction) say(format string, args ...any) {
	a.does = append(a.does, fmt.Sprintf(format, args...))
}

// hole tells what becomes of the bytes and the offsets of a hole.
func (a *logAction) hole(h *hole) {
	switch {
	case len(h.taken) > 0:
		a.Kind = stronger(a.Kind, plan.TakeRange)
		a.read = a.read || len(h.unread) > 0
		if !h.soft {
			a.at(h.from)
		}
		if h.marker {
			a.say("the marker of an aborted transaction at offset %d from broker %s", h.from, h.source.Broker.Name)
			return
		}
		a.say("%s (%s) from %s", words.Offsets(h.taken[0].Base, h.taken[len(h.taken)-1].Last+1), words.Count(h.batches, "batch", "batches"), h.sourceNames())
	case h.soft || h.gap || h.marker: // nobody has better, and nothing changes
	case h.tooNew:
		a.tooNew(h)
	case h.lost && h.from < h.to:
		a.Kind, a.Confirm = stronger(a.Kind, plan.Quarantine), true
		a.at(h.from)
		l := plan.PlanLoss{From: h.from, To: h.to, HeldBy: []int32{}, Note: "damaged: no checksum bears out what stands there"}
		if h.records > 0 && h.records <= h.to-h.from {
			l.Records = &h.records
		}
		if h.blocks > 0 && len(h.unread) == h.blocks {
			a.unread = true
			l.Note = "the CRC is right, and the records cannot all be read"
			a.Loses = append(a.Loses, l)
			a.say("%s whose records cannot be read, at %s, %s to lost+found (%d bytes), what stands around stays",
				words.Count(h.blocks, "batch", "batches"), words.Offsets(h.from, h.to), map[bool]string{true: "goes", false: "go"}[h.blocks == 1], h.bytes)
			return
		}
		if h.unproven {
			l.Note = "damaged bytes stand on both sides of the batches here, and no offset is missing there: they may be what a record of the destroyed batch held, and no part of the log"
		}
		parts := []plan.PlanLoss{l}
		if !h.unproven { // else what other copies have there bears nothing out: ask has looked
			parts = a.s.lostParts(h, l)
		}
		a.Loses = append(a.Loses, parts...)
		a.say("what is damaged at %s goes to lost+found (%d bytes), what stands around it stays", words.Offsets(h.from, h.to), h.bytes)
	case h.next != nil && h.next.Segment == int(h.seg):
		a.Kind = stronger(a.Kind, plan.Quarantine)
		if h.from < h.to && !a.s.log.Sparse {
			a.Confirm = true
			a.at(h.from)
		}
		if len(h.doubles) == 0 {
			a.say("%d bytes that hold no record go from between offsets %d and %d", h.bytes, h.from-1, h.next.Base)
		}
	case (h.lost || h.junk) && h.next == nil && len(h.doubles) == 0:
		l := a.s.junk(h)
		if a.Kind, a.Confirm = stronger(a.Kind, plan.Quarantine), true; l != nil {
			a.Loses = append(a.Loses, *l)
		}
		a.at(h.from)
		a.junk = true
		a.say("%d bytes that are no batch go to lost+found from the end; the log ends at offset %d", h.bytes, h.from)
	case h.bytes > 0 && len(h.doubles) == 0:
		a.tails += h.bytes
		if h.next == nil {
			a.reach = h.from
			a.at(h.from)
		}
	}
}

// doubles tells of the batches of a hole whose offsets others have.
func (a *logAction) doubles(h *hole) {
	for i := range h.doubles {
		d := &h.doubles[i]
		sure := a.s.kept(d)
		a.Kind, a.Confirm = stronger(a.Kind, plan.Quarantine), a.Confirm || !sure
		a.at(d.Base)
		if !sure {
			a.choice = true
		}
		from, to := d.WrittenBase, d.WrittenBase+max(d.WrittenSpan(), 1)
		l := a.s.second(d)
		if l != nil {
			a.Loses = append(a.Loses, *l)
			a.Confirm = true
		}
		if i < 3 {
			a.say("the second batch at %s goes to lost+found, the first one stays", words.Offsets(from, to))
		}
	}
	if l := a.s.furtherDoubles(h); l != nil {
		a.Loses, a.Confirm = append(a.Loses, *l), true
		a.choice = true
	}
}

// turns tells of batches that change places.
func (a *logAction) turns() {
	for i := 0; i < len(a.s.turned); i += 2 {
		first, second := &a.s.turned[i], &a.s.turned[i+1]
		a.Kind = stronger(a.Kind, plan.Reorder)
		a.at(first.Base)
		a.say("the batches at %s and at %s change places", words.Offsets(first.Base, first.Next()), words.Offsets(second.Base, second.Next()))
	}
}

// end tells of tails, and of a cut.
func (a *logAction) end() {
	if a.tails > 0 {
		end := ""
		if a.reach >= 0 {
			end = fmt.Sprintf("; the log ends at offset %d", a.reach)
		}
		a.say("%d bytes behind the last whole batch are cut%s", a.tails, end)
	}
	if a.s.cutFrom >= 0 {
		a.Kind, a.Confirm = plan.Truncate, true
		a.at(a.s.cutFrom)
		held := a.s.holders(a.s.cutFrom, a.s.cutTo)
		recs := a.s.cutRecs
		a.Loses = append(a.Loses, plan.PlanLoss{From: a.s.cutFrom, To: a.s.cutTo, Records: &recs, HeldBy: held})
		a.say("the log is cut at offset %d, and lost+found has what goes: %s", a.s.cutFrom, words.Offsets(a.s.cutFrom, a.s.cutTo))
	}
}

// explain makes the sentences of the action.
func (a *logAction) explain(list []*found) {
	if len(a.does) > 4 {
		a.does = append(a.does[:3], fmt.Sprintf("%d more places", len(a.does)-3))
	}
	a.Does = strings.Join(a.does, "; ") + "; indexes and checkpoints follow"
	if a.Why == "" {
		a.Why = a.s.reason(list)
	}
	switch {
	case a.epochs:
		a.Why += "; a follower may never get past a batch whose epoch is too high, a recovery obeys it, and a header is never patched. Its records can be read: save them first with kafsck export"
	case a.Kind == plan.TakeRange && a.s.compacted() && !a.read:
		a.Why += "; the two replicas are one line up to there, and its batches pass their CRC"
	case a.Kind == plan.TakeRange:
		a.Why += "; the batches on both sides are the same there, and its batches pass their CRC"
		if a.read {
			a.Why += ", have the same offsets and leader epoch, and can be read"
		}
	case a.Kind == plan.Quarantine && a.choice:
		a.Why += "; no other replica here tells which of the two is right, so this is a choice: export both first"
	case a.Kind == plan.Quarantine && a.Confirm && a.junk:
		a.Why += "; these are not the zeros or the broken-off batch that a crash leaves. If they are what another program wrote, or encrypted, the log may be elsewhere: look there first"
	case a.Kind == plan.Quarantine && a.Confirm && a.unread:
		a.Why += "; no other replica here has them readable with the same batches on both sides. A broker serves such a batch, and consumers fail on it until they skip its offsets. kafsck export gives out what can be read of it: do that first"
	case a.Kind == plan.Quarantine && a.Confirm:
		a.Why += "; no other replica here has these offsets whole with the same batches on both sides"
	case a.Kind == plan.Reorder:
		a.Why += "; every batch stays, byte for byte"
	case a.Kind == plan.CutTail:
		a.Why += "; no whole batch stands there, so no whole record goes"
		torn := a.s.torn(list)
		a.Why += torn
	}
}

// strength orders the kinds that change a .log.
var strength = []plan.Kind{plan.CutTail, plan.Reorder, plan.TakeRange, plan.Quarantine, plan.Truncate}

func stronger(a, b plan.Kind) plan.Kind {
	if slices.Index(strength, b) > slices.Index(strength, a) {
		return b
	}
	return a
}

// answers reports whether the changes deal with a finding: those of suspect epochs and missing
// offsets only where a sibling had them.
func (s *surgery) answers(x *found) bool {
	switch x.Code {
	case "epoch-out-of-line":
		return !slices.ContainsFunc(s.holes, func(h *hole) bool { return h.soft && len(h.taken) == 0 })
	case "segment-gap", "offset-gap":
		return !s.gapsLeft && !slices.ContainsFunc(s.holes, func(h *hole) bool { return !h.soft && h.next != nil && h.from < h.to && len(h.taken) == 0 })
	case "index-orphan":
		return !slices.ContainsFunc(s.orphaned, func(base int64) bool { return !s.mended[base] })
	case "index-points-nowhere", "index-wrong-offset": // the action on indexes has these
		return false
	case "inner-record-invalid":
		return s.unread != nil
	case "txn-data-without-marker":
		return len(s.markers) > 0 && !slices.ContainsFunc(s.markers, func(m int64) bool { return !s.isRestored(replica.Span{From: m, To: m + 1}) })
	}
	return true
}

// reason is the worst finding that the changes deal with, else the worst that led to them.
func (s *surgery) reason(list []*found) string {
	if dealt := slices.DeleteFunc(slices.Clone(list), func(x *found) bool { return !s.answers(x) }); len(dealt) > 0 {
		list = dealt
	}
	return because(list, "the latest values of some keys are in another replica and not in this one")
}
