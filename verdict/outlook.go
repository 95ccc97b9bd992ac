package verdict

import (
	"slices"

	"kafsck/incident/model"
)

// Outlook adds up what has not happened yet, and is easy to bring about or to overlook.
type Outlook struct {
	// Rebuilt are the stopped followers that end below their leader's log start, and Rebuilds counts their partitions.
	Rebuilt  []model.BrokerRef
	Rebuilds int
	// Unclean are the replicas that only a forced election makes leaders, in partitions that need none. Forced is
	// what the worst of them lose.
	Unclean []model.BrokerRef
	Forced  Totals
}

func (o *Outlook) add(p *model.Partition, leader Class) {
	rebuilt := slices.DeleteFunc(p.ReadableLive(), func(c *model.Copy) bool { return p.Assumed || !IsRebuilt(c, p.Ruling.LeaderCopy) })
	for _, c := range rebuilt {
		o.Rebuilt = Union(o.Rebuilt, c.Broker)
	}
	o.Rebuilds += min(len(rebuilt), 1)
	if leader != NoLeader || len(p.Ruling.Eligible) == 0 {
		return
	}
	var worst Totals
	for _, c := range p.Candidates {
		if lost := Total(p.Topic, c.Losses); !c.Eligible && lost.Partitions > 0 {
			o.Unclean = Union(o.Unclean, c.Leader)
			worst = slices.MaxFunc([]Totals{worst, lost}, Compare)
		}
	}
	o.Forced.Add(worst)
}

// IsRebuilt reports whether a follower will discard its log, because it ends below the start of its leader's. A running
// follower may only have been copied earlier. leader may be nil.
func IsRebuilt(follower, leader *model.Copy) bool {
	return leader != nil && leader.Readable() && !follower.Hot() && follower.Log.LogEndOffset < leader.Log.LogStartOffset
}
