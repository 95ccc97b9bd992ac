package salvage

import (
	"fmt"
	"math"
	"slices"

	"kafsck/internal/lists"
	"kafsck/repair/plan"
	"kafsck/replica"
)

// listGaps reports each hole of the result and a missing tail, with what each copy has there.
func (w *partitionBuilder) listGaps() {
	o := &w.result
	holes := o.holes
	if len(w.line) > 0 && w.line[0].from > o.start {
		holes = slices.Insert(holes, 0, outHole{o.start, w.line[0].from, -1, w.line[0].epoch})
	}
	if tail, missing := w.missingTail(); missing {
		holes = append(holes, tail)
	}
	contents := make([]func(outHole) plan.GapHas, len(w.Copies))
	for _, x := range w.sources {
		contents[x.index] = x.gapContents()
	}
	for _, h := range holes {
		if h.from = max(h.from, o.start); h.from >= h.to {
			continue
		}
		g := plan.Gap{From: h.from, To: h.to, Before: epochOrNil(h.before), After: epochOrNil(h.after), Why: plan.GapMissing}
		tail, cleaned := h.from >= o.end, false
		for i, c := range w.Copies {
			has := plan.HasUnread
			if contents[i] != nil {
				has = contents[i](h)
			}
			g.Has = append(g.Has, has)
			// A live copy that is intact around the hole and has nothing in it shows that the cleaner made the hole.
			cleaned = cleaned || w.compacted && !tail && has == plan.HasNothing && c.State == string(replica.Live) && c.From < c.To
		}
		switch {
		case cleaned:
			w.Cleaned++
			continue
		case slices.Contains(g.Has, plan.HasUnproven):
			g.Why = plan.GapUnproven
		case tail:
			g.Why = plan.GapTail
		case slices.Contains(g.Has, plan.HasDamage):
			g.Why = plan.GapDamaged
		}
		w.Gaps = append(w.Gaps, g)
	}
}

// missingTail returns the offsets above the end of the result that the log is known to have had.
func (w *partitionBuilder) missingTail() (tail outHole, missing bool) {
	o, ref := &w.result, w.ref
	for _, z := range ref.zones {
		if ref.rank <= 1 && o.end <= z.from && z.from < z.to && (z.why.inGap == plan.HasDamage || z.why == zoneUnconfirmed) {
			w.noteFormerEnd(z.to, "an unusable batch of "+ref.name())
		}
	}
	for _, e := range w.target.Later {
		w.noteFormerEnd(e.StartOffset, fmt.Sprintf("the epoch file of %s (epoch %d starts there)", ref.name(), e.Epoch))
	}
	if p := ref.RecoveryPoint; p != nil {
		w.noteFormerEnd(*p, "the recovery point of "+ref.name())
	}
	tail, missing = outHole{o.end, w.formerEnd, -1, -1}, w.formerEnd > o.end
	if o.lastBlock != nil {
		tail.before = o.lastBlock.Epoch
	}
	if missing {
		w.note("the log once reached offset %d, according to %s", w.formerEnd-1, w.formerEndSource)
	} else if w.torn && o.lastBlock != nil {
		w.note("unreadable bytes follow the last batch of %s; it is unknown whether they contained records", ref.name())
	}
	return tail, missing
}

// noteFormerEnd records evidence that the log once reached an offset. An offset far above the log end is assumed to be
// corrupt.
func (w *partitionBuilder) noteFormerEnd(to int64, by string) {
	if to > w.result.end && to > w.formerEnd && to-w.result.end < math.MaxInt32 {
		w.formerEnd, w.formerEndSource = to, by
	}
}

// gapContents returns a function that says what the copy has in a hole. Holes must be passed in ascending order.
func (x *source) gapContents() func(outHole) plan.GapHas {
	zones := lists.Without(x.zones, func(z zone) bool { return z.from >= z.to })
	lists.SortBy(zones, func(a zone) int64 { return a.from })
	return func(h outHole) plan.GapHas {
		for len(zones) > 0 && zones[0].to <= h.from {
			zones = zones[1:]
		}
		found := map[plan.GapHas]bool{plan.HasDamage: x.lostBatchIn(h.from, h.to)}
		for i := 0; i < len(zones) && zones[i].from < h.to; i++ {
			if zones[i].to > h.from {
				found[zones[i].why.inGap] = true
			}
		}
		// Intact batches come first, because the operator may still be able to use them.
		for _, has := range []plan.GapHas{plan.HasUnproven, plan.HasOther, plan.HasDamage} {
			if found[has] {
				return has
			}
		}
		switch usable := x.Usable; {
		case usable.From >= usable.To:
		case h.to <= usable.From && h.from < x.Segments[0].BaseOffset:
			return plan.HasNotYet
		case h.from >= usable.To:
			return plan.HasEnded
		}
		return plan.HasNothing
	}
}
