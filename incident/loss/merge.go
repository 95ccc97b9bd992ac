package loss

import (
	"cmp"
	"slices"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// foldIn returns the account's traces with one more, which is merged with those of the same records.
func (a *account) foldIn(l model.Loss) []model.Loss {
	pending := []model.Loss{l}
	out := []model.Loss{}
	for _, old := range a.traces {
		var left []model.Loss
		for _, n := range pending {
			lo, hi := max(*n.From, *old.From), min(*n.To, *old.To)
			if lo >= hi || !a.sameHistory(&old, &n) {
				left = append(left, n)
				continue
			}
			left = append(left, pieceOf(n, *n.From, lo)...)
			left = append(left, pieceOf(n, hi, *n.To)...)
			out = append(out, pieceOf(old, *old.From, lo)...)
			out = append(out, mergeOverlap(old, n, lo, hi))
			old.From, old.Records = new(hi), mergedCount(&old, &old, *old.To-hi)
		}
		out = append(out, pieceOf(old, *old.From, *old.To)...)
		pending = left
	}
	return append(out, pending...)
}

func pieceOf(l model.Loss, from, to int64) []model.Loss {
	if from >= to {
		return nil
	}
	l.ToExact = l.ToExact || to < *l.To
	if from != *l.From || to != *l.To {
		l.From, l.To, l.Records = new(from), new(to), mergedCount(&l, &l, to-from)
	}
	return []model.Loss{l}
}

func mergeOverlap(a, b model.Loss, from, to int64) model.Loss {
	endsExactly := func(l *model.Loss) bool { return to < *l.To || (to == *l.To && l.ToExact) }
	exact := endsExactly(&a) || endsExactly(&b)
	a.From, a.To, a.Records = new(from), new(to), mergedCount(&a, &b, to-from)
	a.ToExact = exact
	a.Evidence = appendEvidence(a.Evidence, b.Evidence)
	a.Committed = commitment.Weigh(a.Evidence)
	isNarrower := len(b.Epochs) > 0 && len(b.Epochs) < len(a.Epochs)
	if len(a.Epochs) == 0 || isNarrower {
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

// mergedCount is the number of records in n offsets of two traces, or nil unless one of them has a
// record at every offset.
func mergedCount(a, b *model.Loss, n int64) *int64 {
	if !isDense(a) && !isDense(b) {
		return nil
	}
	return new(n)
}

func isDense(l *model.Loss) bool { return l.Records != nil && *l.Records == *l.To-*l.From }

// joinTraces joins neighbours that say the same.
func joinTraces(list []model.Loss) (out []model.Loss) {
	slices.SortStableFunc(list, func(a, b model.Loss) int {
		return cmp.Or(slices.Compare(a.Epochs, b.Epochs), cmp.Compare(*a.From, *b.From))
	})
	for _, l := range list {
		if a := lists.LastOrNil(out); a != nil {
			adjoins := *a.To == *l.From && (a.Records == nil) == (l.Records == nil)
			isAlike := sameGrade(a, &l) && a.Cause == l.Cause && slices.Equal(a.Epochs, l.Epochs)
			if adjoins && isAlike && slices.Equal(a.Evidence, l.Evidence) {
				a.To, a.ToExact = l.To, l.ToExact
				if a.Records != nil {
					a.Records = new(*a.Records + *l.Records)
				}
				continue
			}
		}
		out = append(out, l)
	}
	return out
}
