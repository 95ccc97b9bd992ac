package loss

import (
	"cmp"
	"math"
	"slices"

	"kafsck/commitment"
	"kafsck/incident/internal/model"
)

// mergeTraces merges overlapping traces of the same records and combines their evidence. A trace without
// an end only shows that records may have existed, so it becomes evidence for one that says which.
func mergeTraces(list []model.Loss) []model.Loss {
	closed := []model.Loss{}
	end := int64(math.MinInt64) // nothing in closed reaches beyond it
	var opened []model.Loss
	for _, l := range list {
		if l.From == nil || l.To == nil {
			opened = append(opened, l)
			continue
		}
		// Thousands of damaged batches come in order: nothing of them overlaps.
		if *l.From >= end {
			closed = append(closed, l)
		} else {
			closed = foldIn(closed, l)
		}
		end = max(end, *l.To)
	}
	var rest []model.Loss
	for _, o := range opened {
		absorbed := false
		first := int64(-1)
		for i := range closed {
			c := &closed[i]
			if c.Cause == model.CauseDamage || c.Cause == model.CauseMissingRange || !sameHistory(c.Epochs, o.Epochs) || o.From != nil && *c.To <= *o.From {
				continue
			}
			absorbed = true
			if first < 0 || *c.From < first {
				first = *c.From
			}
			c.Evidence = appendEvidence(c.Evidence, o.Evidence)
			c.Committed = commitment.Weigh(c.Evidence)
			if len(c.Epochs) == 0 {
				c.Epochs = slices.Clone(o.Epochs)
			}
			if o.Cause != model.CauseUnknown {
				c.Cause, c.Election = o.Cause, o.Election
			}
		}
		switch {
		case !absorbed:
			rest = append(rest, o)
		case o.From != nil && *o.From < first:
			// Nothing is known below the other traces.
			o.To, o.Records = new(first), new(first-*o.From)
			closed = append(closed, o)
		}
	}
	merged := append(joinTraces(closed), rest...)
	for i := range merged {
		merged[i].DataRecords = merged[i].Records
	}
	return merged
}

// foldIn adds a closed trace to traces that do not overlap on the same line.
func foldIn(list []model.Loss, l model.Loss) []model.Loss {
	pending := []model.Loss{l}
	out := []model.Loss{}
	for _, old := range list {
		var left []model.Loss
		for _, n := range pending {
			lo, hi := max(*n.From, *old.From), min(*n.To, *old.To)
			if lo >= hi || !sameHistory(old.Epochs, n.Epochs) && differentElections(old.Election, n.Election) {
				left = append(left, n)
				continue
			}
			left = append(left, pieceOf(n, *n.From, lo)...)
			left = append(left, pieceOf(n, hi, *n.To)...)
			out = append(out, pieceOf(old, *old.From, lo)...)
			out = append(out, mergeOverlap(old, n, lo, hi))
			if hi == *old.To {
				old.From = nil
				break
			}
			old.From, old.Records = new(hi), mergedCount(&old, &old, *old.To-hi)
		}
		if old.From != nil {
			out = append(out, old)
		}
		pending = left
	}
	return append(out, pending...)
}

func pieceOf(l model.Loss, from, to int64) []model.Loss {
	if from >= to {
		return nil
	}
	l.ToExact = l.ToExact || to < *l.To
	l.From, l.To, l.Records = new(from), new(to), mergedCount(&l, &l, to-from)
	return []model.Loss{l}
}

func mergeOverlap(a, b model.Loss, from, to int64) model.Loss {
	exact := a.ToExact && to == *a.To || b.ToExact && to == *b.To || to < *a.To || to < *b.To
	a.From, a.To, a.Records = new(from), new(to), mergedCount(&a, &b, to-from)
	a.ToExact = exact
	a.Evidence = appendEvidence(a.Evidence, b.Evidence)
	a.Committed = commitment.Weigh(a.Evidence)
	if len(a.Epochs) == 0 || len(b.Epochs) > 0 && len(b.Epochs) < len(a.Epochs) {
		a.Epochs = b.Epochs
	}
	if a.Cause == model.CauseUnknown {
		a.Cause, a.Election = b.Cause, b.Election
	}
	if a.Acknowledged == commitment.AckedUnknown {
		a.Acknowledged = b.Acknowledged
	}
	return a
}

// mergedCount is n, or nil if either trace has no record count.
func mergedCount(a, b *model.Loss, n int64) *int64 {
	if a.Records == nil || b.Records == nil {
		return nil
	}
	return new(n)
}

func appendEvidence(list, more []commitment.Evidence) []commitment.Evidence {
	return appendNew(slices.Clone(list), more)
}

// joinTraces joins neighbours that say the same.
func joinTraces(list []model.Loss) []model.Loss {
	slices.SortStableFunc(list, func(a, b model.Loss) int {
		return cmp.Or(slices.Compare(a.Epochs, b.Epochs), cmp.Compare(*a.From, *b.From))
	})
	var out []model.Loss
	for _, l := range list {
		if n := len(out); n > 0 {
			a := &out[n-1]
			if *a.To == *l.From && a.Committed == l.Committed && a.Acknowledged == l.Acknowledged && a.Cause == l.Cause && slices.Equal(a.Epochs, l.Epochs) && slices.Equal(a.Evidence, l.Evidence) {
				a.To, a.Records, a.ToExact = l.To, mergedCount(a, &l, *l.To-*a.From), l.ToExact
				continue
			}
		}
		out = append(out, l)
	}
	return out
}
