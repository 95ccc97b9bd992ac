package repair

import (
	"fmt"
	"math"
	"path"
	"slices"

	"kafsck/diff"
	"kafsck/incident"
	"kafsck/internal/words"
	"kafsck/replica"
)

// PlanCommitted are offsets [From, To) that the input's high watermark calls committed and that lie above
// the end of the log in the result. Nothing that a broker sees tells of them afterwards: the high
// watermark cannot lie above the log end, and its line is lowered.
type PlanCommitted struct {
	From int64 `json:"from"` // the log end in the result
	To   int64 `json:"to"`   // the high watermark of the input
	// HeldBy are the brokers of which another copy has the same records at all of them.
	HeldBy []int32 `json:"heldBy"`
	// Uncompared are the brokers of which another copy goes on with whole batches up to the high
	// watermark, where this one has no whole batch to compare all of them with.
	Uncompared []int32 `json:"uncompared,omitempty"`
	// Others are the brokers of which another copy has other records there.
	Others []PlanOther `json:"others,omitempty"`
	// Part: another copy has some of the records.
	Part bool `json:"part,omitempty"`
	// WasEnd is where a start on the input would have the log end, where that is above From: a leader
	// there gives new records higher offsets; nil where it is not.
	WasEnd *int64 `json:"wasEnd"`
}

// PlanOther is a broker of which a copy has other records within the offsets [From, To).
type PlanOther struct {
	Broker int32 `json:"broker"`
	From   int64 `json:"from"`
	To     int64 `json:"to"`
}

// Said is what it means, as clauses.
func (c *PlanCommitted) Said() string {
	at, it, were, are, records := offsetsOf(c.From, c.To), "them", "were", "are", "records"
	if c.To == c.From+1 {
		it, were, are, records = "it", "was", "is", "record"
	}
	s := fmt.Sprintf("%s %s committed by this copy's high watermark, %d, and %s not in the result: its line is lowered to %d, so that kafsck loss and check find no trace of %s there (look at the input). ", at, were, c.To, are, c.From, it)
	if n := len(c.HeldBy); n == 1 {
		s += fmt.Sprintf("Broker %d has the same %s and must lead. ", c.HeldBy[0], records)
	} else if n > 1 {
		s += fmt.Sprintf("Brokers %s have the same %s: one of these must lead. ", numbers(c.HeldBy), records)
	}
	if n := len(c.Uncompared); n == 1 {
		s += fmt.Sprintf("Broker %d has whole batches there and should lead; this copy has none whole to compare all of them with. ", c.Uncompared[0])
	} else if n > 1 {
		s += fmt.Sprintf("Brokers %s have whole batches there, and one of them should lead; this copy has none whole to compare all of them with. ", numbers(c.Uncompared))
	}
	for _, o := range c.Others {
		s += fmt.Sprintf("Broker %d has other records at %s. ", o.Broker, offsetsOf(o.From, o.To))
	}
	switch {
	case len(c.HeldBy)+len(c.Uncompared) > 0:
	case c.Part:
		s += "No other copy here has all of what this one had. "
	default:
		s += "No other copy here has what this one had. "
	}
	s += fmt.Sprintf("If this copy leads, it gives %s to other records, and a consumer that was beyond does not read these", at)
	if c.WasEnd != nil {
		s += fmt.Sprintf(" (a start on the input keeps the log end at %d, without the records; a follower would then never fetch them)", *c.WasEnd)
	}
	return s
}

// numbers lists ids of brokers: "1, 2 and 3".
func numbers(ids []int32) string {
	var names []string
	for _, id := range ids {
		names = append(names, fmt.Sprint(id))
	}
	return words.List(names)
}

// uncommitted tells where the actions from index before on end a log below its high watermark.
func (w *work) uncommitted(before int) error {
	if w.t.partition != nil || w.t.dir.HighWatermarks == nil || w.t.dir.HighWatermarks.Malformed != nil {
		return nil
	}
	hw, ok := w.t.dir.HighWatermarks.Line(w.dir)
	if !ok || hw <= w.end {
		return nil
	}
	at := -1
	for i := before; i < len(w.plan.Actions) && at < 0; i++ {
		a := &w.plan.Actions[i]
		if a.Root == w.t.index && a.Dir == dirName(w.dir) && slices.ContainsFunc(a.Edits, func(e Edit) bool {
			return e.Op == Compose && path.Ext(e.File) == ".log" || e.Op == Line && e.File == highWatermarks
		}) {
			at = i
		}
	}
	if at < 0 {
		return nil
	}
	c := &PlanCommitted{From: w.end, To: hw, HeldBy: []int32{}}
	if n := len(w.log.Segments); n > 0 {
		// readNextOffset of a last segment without a batch is its base offset.
		if last := w.log.Segments[n-1]; last.Log.Size == 0 && last.BaseOffset > w.end {
			c.WasEnd = &last.BaseOffset
		}
	}
	own, err := w.whole(w.end, hw)
	if err != nil {
		return err
	}
	for _, o := range w.others() {
		if o.Broker.Known && o.Broker.ID >= 0 && !w.cutBelow(o, hw) {
			if err := w.against(c, own, o); err != nil {
				return err
			}
		}
	}
	slices.Sort(c.HeldBy)
	c.Uncompared = slices.DeleteFunc(c.Uncompared, func(id int32) bool { return slices.Contains(c.HeldBy, id) })
	slices.Sort(c.Uncompared)
	w.plan.Actions[at].Committed = c
	return nil
}

// whole are the offsets of [from, to) for which this log has whole batches. A hole of a compacted log is
// the cleaner's.
func (w *work) whole(from, to int64) ([]replica.Span, error) {
	var out []replica.Span
	for b, err := range w.log.Blocks(from, to) {
		if err != nil {
			return nil, err
		}
		lo, hi := max(b.Base, from), min(b.Next(), to)
		if !b.Whole() || lo >= hi {
			continue
		}
		if k := len(out) - 1; k >= 0 && (out[k].To >= lo || w.log.Sparse) {
			out[k].To = max(out[k].To, hi)
		} else {
			out = append(out, replica.Span{From: lo, To: hi})
		}
	}
	return out, nil
}

// against holds what another copy has at the committed offsets against what this log has there, own.
func (w *work) against(c *PlanCommitted, own []replica.Span, o *incident.Copy) error {
	mine, theirs := diff.LogContent{Log: w.log}, diff.LogContent{Log: o.Log}
	differs, err := diff.Conflicts(theirs, mine, own)
	if err != nil {
		return err
	}
	if n := len(differs); n > 0 {
		c.Others = append(c.Others, PlanOther{o.Broker.ID, differs[0].From, differs[n-1].To})
	}
	same, err := diff.Held(mine, theirs, own)
	if err != nil {
		return err
	}
	c.Part = c.Part || len(same) > 0
	compared := len(own) == 1 && own[0].To == c.To && (own[0].From == c.From || w.log.Sparse)
	switch {
	case len(differs) > 0 || !slices.Equal(touching(same), touching(own)):
	case compared:
		if !slices.Contains(c.HeldBy, o.Broker.ID) {
			c.HeldBy = append(c.HeldBy, o.Broker.ID)
		}
	default:
		goes, err := w.goesOn(o, c.From, c.To)
		if err != nil {
			return err
		}
		if goes && !slices.Contains(c.Uncompared, o.Broker.ID) {
			c.Uncompared = append(c.Uncompared, o.Broker.ID)
		}
	}
	return nil
}

// touching makes one of spans that touch.
func touching(list []replica.Span) []replica.Span {
	var out []replica.Span
	for _, s := range list {
		if k := len(out) - 1; k >= 0 && out[k].To == s.From {
			out[k].To = s.To
		} else {
			out = append(out, s)
		}
	}
	return out
}

// goesOn reports whether another copy has the last whole batch of this log below an offset, and whole
// batches from there up to another one.
func (w *work) goesOn(o *incident.Copy, from, to int64) (bool, error) {
	var last *replica.Block
	for b, err := range w.log.Blocks(math.MinInt64, from) {
		if err != nil {
			return false, err
		}
		if b.Whole() && b.Next() <= from {
			x := b
			last = &x
		}
	}
	at, met := from, last == nil
	if last != nil {
		at = last.Base
	}
	next := from
	for b, err := range o.Log.Blocks(at, to) {
		switch {
		case err != nil:
			return false, err
		case !met:
			if !b.Same(last) {
				return false, nil
			}
			met = true
		case !b.Whole() || b.Base > next && !o.Log.Sparse:
			return false, nil
		default:
			next = max(next, b.Next())
		}
	}
	return met && next >= to, nil
}
