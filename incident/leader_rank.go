package incident

import (
	"cmp"
	"slices"

	"kafsck/commitment"
)

// rankCandidates orders the candidates: who can lead at all, fewest committed records lost, may be
// elected cleanly, fewest that may be committed, fewest broken transactions, fewest
// followers that stay different, fewest others; then who leads already, the assignment's
// order, the lower id. Best counts those that are equal in all that matters.
func (l *Leadership) rankCandidates() {
	slices.SortStableFunc(l.Candidates, func(a, b Candidacy) int {
		return cmp.Or(l.compareCandidates(&a, &b), cmp.Compare(boolToInt(b.Leads), boolToInt(a.Leads)), cmp.Compare(b.State.LogEnd, a.State.LogEnd),
			cmp.Compare(l.assignmentIndex(&a), l.assignmentIndex(&b)), cmp.Compare(a.Copy.Broker.ID, b.Copy.Broker.ID))
	})
	for i := range l.Candidates {
		if c := &l.Candidates[i]; !c.CanLead() || l.compareCandidates(&l.Candidates[0], c) != 0 {
			break
		}
		l.Best++
	}
}

// compareCandidates puts the better candidate first; 0: equally good.
func (l *Leadership) compareCandidates(a, b *Candidacy) int {
	return cmp.Or(cmp.Compare(boolToInt(!a.CanLead()), boolToInt(!b.CanLead())),
		cmp.Compare(a.Lost[commitment.Yes], b.Lost[commitment.Yes]), cmp.Compare(len(a.CutShort), len(b.CutShort)), cmp.Compare(boolToInt(b.Eligible), boolToInt(a.Eligible)),
		cmp.Compare(a.Lost[commitment.Unknown], b.Lost[commitment.Unknown]), cmp.Compare(boolToInt(a.RepairFirst), boolToInt(b.RepairFirst)),
		cmp.Compare(a.BrokenCount, b.BrokenCount),
		cmp.Compare(a.Forks(), b.Forks()), cmp.Compare(a.Lost[commitment.No], b.Lost[commitment.No]))
}

func boolToInt(b bool) int {
	if b {
		return 1
	}
	return 0
}

// assignmentIndex is a candidate's place in the assignment.
func (l *Leadership) assignmentIndex(c *Candidacy) int {
	if i := slices.Index(l.Replicas, c.Copy.Broker.ID); i >= 0 && c.Copy.Broker.Known {
		return i
	}
	return len(l.Replicas)
}

// Recommended is the best candidate, nil without one.
func (l *Leadership) Recommended() *Candidacy {
	if l.Best == 0 {
		return nil
	}
	return &l.Candidates[0]
}

// Safe reports whether the recommended candidate loses nothing that was committed or may
// have been, breaks no transaction, and no replica that may be elected cleanly is absent.
func (l *Leadership) Safe() bool {
	c := l.Recommended()
	return c != nil && c.Harmless() && !c.RepairFirst && !l.Open()
}

// Open reports whether an absent replica may be the better leader.
func (l *Leadership) Open() bool {
	return slices.ContainsFunc(l.Absent, func(a AbsentReplica) bool { return a.Better() })
}

// CanLead reports whether the replica comes up, if need be with regenerated epochs.
func (c *Candidacy) CanLead() bool { return c.CannotLead == "" || c.RepairFirst }

// Harmless reports whether under this leader nothing is lost that was committed or may have
// been, and no transaction breaks.
func (c *Candidacy) Harmless() bool {
	return c.LostAll() == 0 && c.BrokenCount == 0 && len(c.CutShort) == 0
}
