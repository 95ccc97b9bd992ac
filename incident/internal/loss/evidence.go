package loss

import (
	"slices"

	"kafsck/commitment"
	"kafsck/incident/internal/model"
)

// appendEvidence returns the evidence of two traces of the same offsets.
func appendEvidence(list, more []commitment.Evidence) []commitment.Evidence {
	return appendNew(slices.Clone(list), more)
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
		i := slices.IndexFunc(list, func(x commitment.Evidence) bool {
			// A later committed record also proves what the one before it proved.
			return x.Kind == e.Kind && x.Says == e.Says && (x.Kind == commitment.LaterRecordKind || x.Claim == e.Claim && x.Source == e.Source)
		})
		if i < 0 {
			list = append(list, e)
			continue
		}
		e.From = list[i].From
		list[i] = e
	}
	all := slices.Clone(list)
	return slices.DeleteFunc(list, func(e commitment.Evidence) bool {
		return slices.ContainsFunc(all, func(x commitment.Evidence) bool {
			return x.Kind == e.Kind && x.Says == e.Says && x.From <= e.From && e.To <= x.To && x.To-x.From > e.To-e.From
		})
	})
}
