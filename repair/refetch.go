package repair

import (
	"fmt"
	"math"
	"slices"

	"kafsck/diff"
	"kafsck/incident/cleaning"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// refetchCut returns where a compacted follower must be cut so that it fetches the values that it lacks, or nil. A repair
// copies only entire batches into gaps, so it cannot return a record that the cleaner took out of a batch which it kept.
func (w *dirPlanner) refetchCut() *truncation {
	values := cleaning.LostValues(w.p, w.copy)
	if len(values) == 0 || !w.mayFetchAgain() {
		return nil
	}
	from := int64(math.MaxInt64)
	isInsideBatch := false
	for _, v := range values {
		from = min(from, v.From)
		for b, err := range w.log.Blocks(v.From, v.To) {
			if err == nil && b.Whole() && b.Base < v.To && v.From < b.Next() {
				isInsideBatch = true
				from = min(from, b.Base)
			}
		}
	}
	if !isInsideBatch {
		return nil
	}
	return &truncation{
		from:    from,
		why:     fmt.Sprintf("this replica lacks the latest values of some keys, and fetches them from the leader, broker %s, once it ends before them", w.p.Ruling.Leader.Name),
		answers: lists.Filter(w.findingsByName[w.p.Name], func(x *locatedFinding) bool { return x.Code == finding.Divergence && x.At.From >= from }),
	}
}

// mayFetchAgain reports whether the replica is stopped and cannot be elected, and an intact leader has all that it needs.
func (w *dirPlanner) mayFetchAgain() bool {
	c, ruling, state := w.copy, &w.p.Ruling, w.p.Metadata.Last()
	isStopped := c.State == replica.Live && !c.Extra && !c.Hot()
	hasLeader := ruling.Judged && !ruling.Guess && ruling.LeaderCopy.Readable()
	if !isStopped || !hasLeader || state == nil {
		return false
	}
	leader := ruling.LeaderCopy
	leaderIsDown := leader.Activity().IsStatedDown() || leader.Log.Partition.LogDir.CleanShutdown
	isEligible := slices.Contains(slices.Concat(state.ISR, state.ELR), c.Broker.ID)
	mayLead := w.p.Stale || w.p.PendingCrash() != nil || (leaderIsDown && isEligible)
	differsOtherwise := slices.ContainsFunc(w.p.Divergences, func(d model.Divergence) bool {
		lacksValue := d.Kind == diff.RecordLoss && d.Bad == 1
		isHarmless := lacksValue || d.Kind == diff.Behind || d.Kind == diff.Compaction
		return d.A == leader && d.B == c && !isHarmless
	})
	isDamaged := slices.ContainsFunc(leader.Log.Damage(true), func(a anomaly.Anomaly) bool {
		isPreallocated := a.Kind == anomaly.ZeroTail && a.Segment == len(leader.Log.Segments)-1 && leader.Activity().Serves()
		return !isPreallocated
	})
	return leader != c && !mayLead && !differsOtherwise && !isDamaged
}
