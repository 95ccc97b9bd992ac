package loss

import (
	"cmp"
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
	positions := map[commitment.Evidence]int{}
	for i, e := range slices.Backward(list) {
		positions[proofOf(e)] = i
	}
	for _, e := range later {
		i, isListed := positions[proofOf(e)]
		switch {
		case !isListed:
			positions[proofOf(e)] = len(list)
			list = append(list, e)
		case e.Kind == commitment.LaterRecordKind: // a later record proves everything that an earlier one proved
			e.From = list[i].From
			list[i] = e
		default:
			list[i].To = e.To
		}
	}
	return withoutCovered(list)
}

// withoutCovered removes each proof that lies inside a wider one of the same kind and answer.
func withoutCovered(list []commitment.Evidence) []commitment.Evidence {
	outermostFirst := slices.SortedFunc(slices.Values(list), func(a, b commitment.Evidence) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Says, b.Says), cmp.Compare(a.From, b.From), cmp.Compare(b.To, a.To))
	})
	covered := map[commitment.Evidence]bool{}
	var outer commitment.Evidence
	for _, e := range outermostFirst {
		if e.Kind != outer.Kind || e.Says != outer.Says || e.To > outer.To {
			outer = e
		} else if e.From != outer.From || e.To != outer.To {
			covered[e] = true
		}
	}
	return slices.DeleteFunc(list, func(e commitment.Evidence) bool { return covered[e] })
}

// proofOf returns what two pieces of evidence on different offsets must share, to be given as one.
func proofOf(e commitment.Evidence) commitment.Evidence {
	proof := commitment.Evidence{Kind: e.Kind, Says: e.Says}
	switch e.Kind {
	case commitment.LaterRecordKind:
	case commitment.TransactionKind: // the proof of a transaction also covers the records before it
		proof.Source = e.Source
	default:
		proof.Source, proof.Claim = e.Source, e.Claim
	}
	return proof
}

// endedEvidence has the proofs that end before the end of a loss that is being graded piece by piece. Each leader epoch
// can add one, so they wait here, where the next pieces need not look at them.
type endedEvidence struct {
	list   []commitment.Evidence
	proofs map[commitment.Evidence]bool // of all that have ended; one that goes on later may cover others
}

// join joins the next piece to the loss.
func (x *endedEvidence) join(l, piece *model.Loss) {
	if slices.ContainsFunc(piece.Evidence, func(e commitment.Evidence) bool { return x.proofs[proofOf(e)] }) {
		x.returnTo(l)
	}
	joinLoss(l, piece)
	// Proofs that begin together stay together, so that sorting restores their order.
	goesOn := map[int64]bool{}
	for _, e := range l.Evidence {
		if e.To == *l.To {
			goesOn[e.From] = true
		} else {
			x.proofs[proofOf(e)] = true
		}
	}
	l.Evidence = slices.DeleteFunc(l.Evidence, func(e commitment.Evidence) bool {
		if !goesOn[e.From] {
			x.list = append(x.list, e)
		}
		return !goesOn[e.From]
	})
}

// returnTo gives the loss all its evidence again. l may be nil if nothing has been joined.
func (x *endedEvidence) returnTo(l *model.Loss) {
	if len(x.list) == 0 {
		return
	}
	l.Evidence = append(l.Evidence, x.list...)
	lists.SortStableBy(l.Evidence, func(e commitment.Evidence) int64 { return e.From })
	x.list = nil
	clear(x.proofs)
}
