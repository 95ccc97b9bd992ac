package earlier

import (
	"slices"

	"kafsck/incident/topics"
	"kafsck/repair/plan"
)

// Commits returns where the groups are in a partition.
type Commits func(topic string, partition int32) []topics.Commit

// DropFinishedResets removes from an applied plan the resets of groups that have committed since its logs went into
// service. Repeating one would move the group back again.
func DropFinishedResets(p *plan.Plan, sinceMs int64, commits Commits) {
	for i := 0; p.Adopted != nil && i < len(p.Adopted.Topics); i++ {
		t := &p.Adopted.Topics[i]
		t.Positions = slices.DeleteFunc(t.Positions, func(at plan.Position) bool {
			return slices.ContainsFunc(commits(t.Name, at.Partition), func(c topics.Commit) bool {
				return c.Group == at.Group && c.CommitMs >= sinceMs
			})
		})
	}
	if after := p.AfterCrash; after != nil {
		after.Resets = slices.DeleteFunc(after.Resets, func(r plan.GroupReset) bool {
			return !slices.ContainsFunc(commits(r.Topic, r.Partition), func(c topics.Commit) bool {
				unchanged := !c.Deleted && c.CommitMs < sinceMs
				return c.Group == r.Group && unchanged && c.Offset > r.Offset
			})
		})
	}
}
