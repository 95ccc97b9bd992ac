package predict

import (
	"cmp"
	"slices"

	"kafsck/commitment"
	"kafsck/incident/internal/model"
)

// rankCandidates orders the candidates: who can lead at all, fewest committed records lost, may be
// elected cleanly, fewest that may be committed, fewest broken transactions, fewest
// followers that stay different, fewest others; then who leads already, the assignment's
// order, the lower id. Best counts those that are equal in all that matters.
func rankCandidates(l *model.Leadership) {
	slices.SortStableFunc(l.Candidates, func(a, b model.Candidacy) int {
		return cmp.Or(compareCandidates(l, &a, &b), cmp.Compare(model.BoolToInt(b.Leads), model.BoolToInt(a.Leads)), cmp.Compare(b.State.LogEnd, a.State.LogEnd),
			cmp.Compare(assignmentIndex(l, &a), assignmentIndex(l, &b)), cmp.Compare(a.Copy.Broker.ID, b.Copy.Broker.ID))
	})
	for i := range l.Candidates {
		if c := &l.Candidates[i]; !c.CanLead() || compareCandidates(l, &l.Candidates[0], c) != 0 {
			break
		}
		l.Best++
	}
}

// compareCandidates puts the better candidate first; 0: equally good.
func compareCandidates(l *model.Leadership, a, b *model.Candidacy) int {
	return cmp.Or(cmp.Compare(model.BoolToInt(!a.CanLead()), model.BoolToInt(!b.CanLead())),
		cmp.Compare(a.Lost[commitment.Yes], b.Lost[commitment.Yes]), cmp.Compare(len(a.CutShort), len(b.CutShort)), cmp.Compare(model.BoolToInt(b.Eligible), model.BoolToInt(a.Eligible)),
		cmp.Compare(a.Lost[commitment.Unknown], b.Lost[commitment.Unknown]), cmp.Compare(model.BoolToInt(a.RepairFirst), model.BoolToInt(b.RepairFirst)),
		cmp.Compare(a.BrokenCount, b.BrokenCount),
		cmp.Compare(a.Forks(), b.Forks()), cmp.Compare(a.Lost[commitment.No], b.Lost[commitment.No]))
}

// assignmentIndex is a candidate's place in the assignment.
func assignmentIndex(l *model.Leadership, c *model.Candidacy) int {
	if i := slices.Index(l.Replicas, c.Copy.Broker.ID); i >= 0 && c.Copy.Broker.Known {
		return i
	}
	return len(l.Replicas)
}
