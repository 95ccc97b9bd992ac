package verdict

import (
	"cmp"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// Outlook adds up what has not happened yet, and is easy to bring about or to overlook.
type Outlook struct {
	// Rebuilt are the stopped followers that end below their leader's log start, and Rebuilds counts their partitions.
	Rebuilt  []model.BrokerRef
	Rebuilds int
	// Forced has the replicas that only a forced election makes leaders, in partitions that need none, if that loses records. The
	// worst comes first.
	Forced []ForcedLeader
}

// ForcedLeader is what the election of one broker would lose in all those partitions.
type ForcedLeader struct {
	Broker model.BrokerRef
	Totals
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
	for _, c := range p.Candidates {
		if lost := Total(p.Topic, c.Losses); !c.Eligible && lost.Partitions > 0 {
			o.addForced(ForcedLeader{c.Leader, lost})
		}
	}
}

// addForced builds a new list, because a Snapshot may be reading the old one.
func (o *Outlook) addForced(x ForcedLeader) {
	isSame := func(other ForcedLeader) bool { return other.Broker == x.Broker }
	if old, found := lists.Find(o.Forced, isSame); found {
		x.Add(old.Totals)
	}
	o.Forced = append(lists.Without(o.Forced, isSame), x)
	slices.SortFunc(o.Forced, func(a, b ForcedLeader) int {
		return cmp.Or(Compare(b.Totals, a.Totals), cmp.Compare(a.Broker.Name, b.Broker.Name))
	})
}

// IsRebuilt reports whether a follower will discard its log, because it ends below the start of its leader's. A running
// follower may only have been copied earlier. leader may be nil.
func IsRebuilt(follower, leader *model.Copy) bool {
	return leader != nil && leader.Readable() && !follower.Hot() && follower.Log.LogEndOffset < leader.Log.LogStartOffset
}
