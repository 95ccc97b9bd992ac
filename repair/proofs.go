package repair

import (
	"slices"

	"kafsck/incident/past"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/logdir"
	"kafsck/logdir/extent"
	"kafsck/repair/plan"
	"kafsck/replica"
)

// noteRemovedProofs states which offsets stay missing although the actions from the index before change a file that shows them.
// It leaves out those that the actions report as lost themselves.
func (w *dirPlanner) noteRemovedProofs(before int) {
	past := past.Of(w.p, w.copy)
	missing := past.Holes()
	atEnd := extent.Missing{From: w.resumesAt()}
	for _, m := range past.Marks {
		if m.Kind == extent.SegmentFile && m.Offset > atEnd.From {
			atEnd.To = max(atEnd.To, m.Offset)
			atEnd.Proofs = append(atEnd.Proofs, m.File)
		}
	}
	stated := slices.Clone(w.restored)
	for a := range lists.Pointers(w.Plan.Actions[before:]) {
		for _, l := range a.Loses {
			stated = append(stated, replica.Span{From: l.From, To: l.To})
		}
		if a.Committed != nil {
			stated = append(stated, replica.Span{From: a.Committed.From, To: a.Committed.To})
		}
	}
	stated = spans.Merge(stated)
	for _, m := range append(missing, atEnd) {
		a := w.firstWith(before, func(e plan.Edit) bool {
			return slices.ContainsFunc(m.Proofs, func(f *logdir.File) bool { return e.File == w.path(f.Name) })
		})
		isRefilled := m.MayBeSparse && spans.Overlaps(stated, m.From, m.To) // the cleaner had emptied the rest
		if a == nil || isRefilled {
			continue
		}
		for _, s := range spans.Gaps(stated, m.From, m.To) {
			a.Effects = append(a.Effects, plan.Effect{Kind: plan.ProofRemoved, Dir: a.Dir, From: s.From, To: s.To})
		}
	}
}
