package predict

import (
	"cmp"
	"slices"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
)

// rankCandidates sorts the candidates, best first, and sets Best to the number that compareCandidates finds equal to
// the first. Among equal ones it prefers the current leader, because that needs no election. Then come the longer log,
// the later deletion of records, the order of the assignment and the lower id.
func rankCandidates(p *model.Partition, l *model.Leadership) {
	deleted := func(c *model.Candidacy) int64 { return c.Copy.Extent().ProvedDeletion() }
	slices.SortStableFunc(l.Candidates, func(a, b model.Candidacy) int {
		return cmp.Or(compareCandidates(&a, &b), cmp.Compare(model.BoolToInt(b.Leads), model.BoolToInt(a.Leads)), cmp.Compare(b.State.LogEnd, a.State.LogEnd),
			cmp.Compare(deleted(&b), deleted(&a)), cmp.Compare(assignmentIndex(l, &a), assignmentIndex(l, &b)), cmp.Compare(a.Copy.Broker.ID, b.Copy.Broker.ID))
	})
	for i := range l.Candidates {
		if c := &l.Candidates[i]; !c.CanLead() || compareCandidates(&l.Candidates[0], c) != 0 {
			break
		}
		l.Best++
	}
}

// compareCandidates returns a negative number if a is the better leader, and 0 if both are equally good. Committed
// records count before a clean election, and a clean election before records without proof of commitment.
func compareCandidates(a, b *model.Candidacy) int {
	return cmp.Or(cmp.Compare(model.BoolToInt(!a.CanLead()), model.BoolToInt(!b.CanLead())),
		cmp.Compare(a.Lost[commitment.Yes], b.Lost[commitment.Yes]), cmp.Compare(len(a.CutShort), len(b.CutShort)), cmp.Compare(model.BoolToInt(b.Eligible), model.BoolToInt(a.Eligible)),
		cmp.Compare(a.Lost[commitment.Unknown], b.Lost[commitment.Unknown]), cmp.Compare(model.BoolToInt(a.RepairFirst), model.BoolToInt(b.RepairFirst)),
		cmp.Compare(a.BrokenCount, b.BrokenCount), cmp.Compare(model.BoolToInt(a.Copy.HasMissed), model.BoolToInt(b.Copy.HasMissed)),
		cmp.Compare(a.Forks(), b.Forks()), cmp.Compare(a.Lost[commitment.No], b.Lost[commitment.No]))
}

// assignmentIndex is a candidate's place in the assignment.
func assignmentIndex(l *model.Leadership, c *model.Candidacy) int {
	if i := slices.Index(l.Replicas, c.Copy.Broker.ID); i >= 0 && c.Copy.Broker.Known {
		return i
	}
	return len(l.Replicas)
}
