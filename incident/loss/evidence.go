package loss

import (
	"slices"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// appendEvidence returns the evidence of two traces of the same offsets.
func appendEvidence(list, more []commitment.Evidence) []commitment.Evidence {
	return lists.AppendNew(slices.Clone(list), more...)
}

// prove grades a loss as committed by those of the proofs that say so.
func prove(l *model.Loss, proofs ...commitment.Evidence) {
	l.Committed, l.Evidence = commitment.Yes, slices.Clone(l.Evidence)
	for _, e := range proofs {
		if e.Says == commitment.Yes {
			e.From, e.To = *l.From, *l.To
			l.Evidence = append(l.Evidence, e)
		}
	}
	l.Parts = slices.Clone(l.Parts)
	for i := range l.Parts {
		prove(&l.Parts[i], proofs...)
	}
}

// joinEvidence returns the evidence of a range together with that of the range after it. Each proof keeps
// the offsets that it covers, and one that another of its kind covers entirely is dropped.
func joinEvidence(list, later []commitment.Evidence) []commitment.Evidence {
	list = slices.Clone(list)
	for _, e := range later {
		i := slices.IndexFunc(list, func(x commitment.Evidence) bool { return isSameProof(x, e) })
		switch {
		case i < 0:
			list = append(list, e)
		case e.Kind == commitment.LaterRecordKind: // a later record proves everything that an earlier one proved
			e.From = list[i].From
			list[i] = e
		default:
			list[i].To = e.To
		}
	}
	all := slices.Clone(list)
	return slices.DeleteFunc(list, func(e commitment.Evidence) bool {
		return slices.ContainsFunc(all, func(x commitment.Evidence) bool {
			isWider := x.From <= e.From && e.To <= x.To && x.To-x.From > e.To-e.From
			return x.Kind == e.Kind && x.Says == e.Says && isWider
		})
	})
}

// isSameProof reports whether two pieces of evidence on different offsets can be given as one.
func isSameProof(a, b commitment.Evidence) bool {
	switch {
	case a.Kind != b.Kind || a.Says != b.Says:
		return false
	case a.Kind == commitment.LaterRecordKind:
		return true
	case a.Kind == commitment.TransactionKind: // the proof of a transaction also covers the records before it
		return a.Source == b.Source
	}
	return a.Source == b.Source && a.Claim == b.Claim
}
