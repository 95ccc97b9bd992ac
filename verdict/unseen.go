package verdict

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/records/receipt"
)

// Unseen names the files that no input can have any more. Records that only they had have left no trace, so more may
// be lost than any range shows.
type Unseen struct {
	// DeadBrokers are the brokers whose disks are dead, or were replaced while no other replica was in sync.
	DeadBrokers []int32 `json:"deadBrokers,omitempty"`
	// Topics are the deleted topics of which a broker had already removed a replica.
	Topics []string `json:"topics,omitempty"`
}

// Any reports whether more may be lost.
func (u Unseen) Any() bool { return len(u.DeadBrokers)+len(u.Topics) > 0 }

// Add adds a partition.
func (u *Unseen) Add(p *model.Partition) {
	cl := p.Cluster
	if cl == nil {
		return
	}
	// A new disk in the only broker that may lead hides as much as a dead one, also once it has got a copy of a shorter replica.
	replaced := lists.Filter(p.EmptyLeaders(), cl.HasUnusedDisk)
	for _, id := range slices.Concat(cl.Dead, replaced) {
		mayHaveHadReplicas := cl.State == nil || cl.IsBroker(id)
		if mayHaveHadReplicas && !slices.Contains(u.DeadBrokers, id) {
			u.DeadBrokers = lists.Distinct(append(u.DeadBrokers, id))
		}
	}
	if !p.Ruling.Removed || len(p.Changes) == 0 || slices.Contains(u.Topics, p.Topic) {
		return
	}
	isGone := func(id int32) bool {
		return cl.Broker(id) != nil && !slices.ContainsFunc(p.Copies, func(c *model.Copy) bool { return c.Broker.ID == id })
	}
	if slices.ContainsFunc(lists.Last(p.Changes).Replicas, isGone) {
		u.Topics = lists.Distinct(append(u.Topics, p.Topic))
	}
}

// SkippingGroups returns what the restores of this incident last stated about each group that may have skipped records.
// Without such a restore, it is what the closing check has found. Each has only the positions concerned.
func (x *Permanent) SkippingGroups() []receipt.Group {
	list := slices.Clone(x.Skipping)
	for _, r := range x.Known.Receipts() {
		for _, g := range r.Groups {
			list = slices.DeleteFunc(list, func(old receipt.Group) bool { return old.ID == g.ID && old.Kind == g.Kind })
			g.Positions = lists.Filter(g.Positions, func(p receipt.Position) bool { return len(p.MayHaveSkipped) > 0 })
			if len(g.Positions) > 0 {
				list = append(list, g)
			}
		}
	}
	return list
}
