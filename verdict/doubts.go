package verdict

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
)

// Doubts adds up the partitions that may have lost records which the inputs do not show.
type Doubts struct {
	Affected
	// AfterCrash are those in which a crash is a reason for that.
	AfterCrash Affected
	// AbsentLeaders lead some of them, and are neither among the inputs nor dead.
	AbsentLeaders []int32
	// HotBrokers lack offsets in copies that were taken while they ran.
	HotBrokers []model.BrokerRef

	leaderless int
}

// IsInDoubt reports whether a partition may have lost records which the inputs do not show.
func IsInDoubt(p *model.Partition, v Partition) bool {
	return v.Leader == Undetermined || len(p.Undetermined) > 0 || p.OpenCrash() != nil
}

func (d *Doubts) add(p *model.Partition, v Partition) {
	if !IsInDoubt(p, v) {
		return
	}
	d.Affected.add(p, 0)
	if p.OpenCrash() != nil {
		d.AfterCrash.add(p, 0)
	}
	if !lacksOnlyOldest(p) { // a leader would not end that doubt
		d.leaderless += OutageOf(p).Partitions
	}
	for _, u := range p.Undetermined {
		isHot := slices.ContainsFunc(p.ReadableLive(), func(c *model.Copy) bool { return c.Broker == u.Broker && c.Hot() })
		if hasOtherCause := u.Unreadable || u.Uncopied || u.Collect != ""; isHot && !hasOtherCause {
			d.HotBrokers = Union(d.HotBrokers, u.Broker)
		}
	}
	if leader := p.Ruling.Leader; v.Leader == Undetermined && leader != nil && leader.Known {
		if p.Cluster.IsAbsent(leader.ID) && !slices.Contains(p.Cluster.Dead, leader.ID) {
			d.AbsentLeaders = lists.Distinct(append(slices.Clip(d.AbsentLeaders), leader.ID))
		}
	}
}

// lacksOnlyOldest reports whether nothing but missing oldest segments leaves a partition undetermined.
func lacksOnlyOldest(p *model.Partition) bool {
	hasOtherDoubt := slices.ContainsFunc(p.Undetermined, func(u model.Undetermined) bool { return !u.IsOldest })
	return len(p.Undetermined) > 0 && !hasOtherDoubt && p.OpenCrash() == nil
}

// undetermined returns the headline on the doubts.
func (c *Case) undetermined() string {
	if c.Empty {
		return "these inputs contain no partition directory (such as orders-0) and no cluster metadata"
	}
	d := &c.Doubts
	text := "whether " + words.If(c.Gone.Partitions > 0, "more", "anything") + " is lost in " + d.Phrase()
	if d.leaderless == d.Partitions && !c.Offline.isFault {
		text += words.Plural(d.Partitions, "; it has", "; they have") + " no leader"
	}
	return text + words.Prefixed("; ", c.Seen.WhyLacksOldest())
}
