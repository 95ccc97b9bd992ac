package loss

import (
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident/compare"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// nameAbsentHolders sets AskFor on each loss that an election caused and that no given copy holds. It names the brokers
// whose disks may still have the records.
func nameAbsentHolders(p *model.Partition) {
	for l := range lists.Pointers(p.Losses) {
		if l.Election == nil || len(l.Copies) > 0 || !l.Counts() {
			continue
		}
		for change := range lists.Pointers(kraft.ChangesSince(p.Changes, l.Election.Offset)) {
			if change.Offset > l.Election.Offset {
				break
			}
			l.AskFor = model.AbsentHolders(p, change)
		}
	}
}

// nameAbsentReplicas notes which absent replicas may hold more of what leader lacks. Such a replica may be longer
// than the given ones, or may still have records that retention or compaction has removed from them.
func nameAbsentReplicas(p *model.Partition, leader *model.Copy, losses []model.Loss) {
	last := p.Metadata.Last()
	if last == nil || len(losses) == 0 {
		return
	}
	// The in-sync followers of a serving leader have truncated what it lacks.
	serving := leader.Broker.Is(last.Leader) && p.PendingCrash() == nil
	absent := lists.Without(last.Replicas, func(id int32) bool {
		_, relabelled := p.Cluster.Relabelled[id]
		given := slices.ContainsFunc(p.Copies, func(c *model.Copy) bool { return c.Broker.Is(id) })
		followsLeader := serving && slices.Contains(last.ISR, id)
		return given || relabelled || followsLeader
	})
	for l := range lists.Pointers(losses) {
		// A defect in the leader's log has the same size whichever replicas are given.
		isDefect := isInLeadingHistory(l) || l.Cause == model.CauseRecordLoss
		if len(absent) > 0 && l.Counts() && !isDefect {
			l.MayHaveMore = absent
		}
	}
}

// withoutEndsOnAbsent turns the traces after the end of the longest log into undetermined offsets, if a replica that Kafka may
// elect is not among the inputs. A follower lost its end in a power cut and left the ISR, and the leader stopped later.
func withoutEndsOnAbsent(p *model.Partition, longest *model.Copy, traces []model.Loss) []model.Loss {
	// After a crash, such a trace names the disks to ask for.
	if p.PendingCrash() != nil || !slices.ContainsFunc(p.Ruling.Eligible, p.Cluster.IsAbsent) {
		return traces
	}
	return slices.DeleteFunc(traces, func(l model.Loss) bool {
		if *l.From < longest.Log.LogEndOffset {
			return false
		}
		compare.AddUndetermined(p, longest, *l.From, *l.To, "an in-sync replica that is not among the inputs may have these offsets")
		return true
	})
}
