package verdict

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// AwaitedLeader returns a replica of a partition without a leader, and the records that its election loses, if only the
// controller's next decision stands in the way: every eligible broker runs, and each of them lacks records. No start then
// comes first, so no later verdict would see the records before their truncation. It is the shortest such replica, or nil.
func AwaitedLeader(p *model.Partition) (shortest *model.Copy, losses []model.Loss) {
	if p.Ruling.Leader != nil || !p.Ruling.Judged || p.PendingCrash() != nil {
		return nil, nil
	}
	for _, id := range p.Ruling.Eligible {
		c, found := lists.Find(p.ReadableLive(), func(c *model.Copy) bool { return c.Broker.Is(id) })
		at := slices.IndexFunc(p.Candidates, func(c model.Candidate) bool { return c.Leader.Is(id) })
		runs := found && slices.Contains(lockedReplicas(p), c.Broker)
		if !runs || at < 0 || !Loses(p.Candidates[at]) {
			return nil, nil
		}
		if shortest == nil || c.Log.LogEndOffset < shortest.Log.LogEndOffset {
			shortest = c
			losses = p.Candidates[at].Losses
		}
	}
	return shortest, lists.Filter(losses, func(l model.Loss) bool { return len(l.MendedBy) == 0 })
}

// lockedReplicas returns Facts.Locked without the cost of the other facts.
func lockedReplicas(p *model.Partition) (list []model.BrokerRef) {
	if p.Facts != nil { // a shard has no log directories
		return p.Facts.Locked
	}
	for _, c := range p.ReadableLive() {
		if c.Log.Partition.LogDir.InUse() {
			list = Union(list, c.Broker)
		}
	}
	return list
}
