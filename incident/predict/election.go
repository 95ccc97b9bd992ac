package predict

import (
	"slices"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
)

// planned is what the plan for all partitions needs to know about one of them.
type planned struct {
	ElectedPartition
	kind   model.ElectionKind
	wanted int32
	leader int32 // the current leader, or -1
	// before lists the brokers that must stay down until the wanted one leads, because they would be elected instead.
	// byUnclean lists those for which that is true only while unclean.leader.election.enable is true.
	before, byUnclean []int32
	unclean           model.UncleanSetting
	// forced lists those of before that only an unclean election can make the leader.
	forced []int32
	// equals are as good as the wanted one, and are elected cleanly if they are up first.
	equals []int32
	// awaited must all be up before the controller elects anybody.
	awaited []int32
	// more gives, for each broker, the records that electing it loses in addition to those that are lost anyway.
	more map[int32]Cost
}

// ElectedPartition names a partition in which a leader is to be elected.
type ElectedPartition struct {
	Name, Topic string
	Number      int32
}

// Cost counts records that an election gives up.
type Cost struct{ Committed, Maybe int64 }

func (c Cost) less(o Cost) bool {
	return c.Committed < o.Committed || c.Committed == o.Committed && c.Maybe < o.Maybe
}

// planOf returns the constraints that a partition puts on the order in which brokers start. ok is false if the order
// does not matter to it.
func planOf(p *model.Partition) (out planned, ok bool) {
	l := p.Leadership
	if l == nil || !l.Known || l.Election() == "" || !l.Recommended().Copy.Broker.Known || l.Extend {
		return out, false
	}
	if l.Election() == model.Preferred && l.LeaderAbsent() {
		return out, false
	}
	best := l.Recommended()
	out = planned{ElectedPartition: ElectedPartition{p.Name, p.Topic, p.Number}, kind: l.Election(), wanted: best.Copy.Broker.ID, leader: l.Leader, unclean: l.Unclean, more: map[int32]Cost{}}
	if out.kind == model.Automatic {
		out.awaited = l.Awaited
	}
	asked := map[int32]bool{out.wanted: true}
	ok = out.kind == model.Unclean || out.kind == model.Preferred
	dangerous := func(id int32) {
		if asked[id] {
			return
		}
		asked[id] = true
		clean := slices.Contains(l.Electable(), id)
		switch {
		case clean || id == l.Leader || out.kind == model.Unclean && slices.Contains(l.Ahead(out.wanted), id):
			out.before = append(out.before, id)
		case l.Unclean.Enabled || l.Unclean.Unknown:
			out.byUnclean = append(out.byUnclean, id)
		}
	}
	for i := range l.Candidates {
		c := &l.Candidates[i]
		if !c.Copy.Broker.Known {
			continue
		}
		candidate := c.Copy.Broker.ID
		if i < l.Best || !worse(c, best) {
			if c.Eligible && out.kind == model.Automatic {
				out.equals = append(out.equals, candidate)
			}
			if out.kind != model.Unclean || !slices.Contains(l.Ahead(out.wanted), candidate) {
				asked[candidate] = true
			}
		}
		ok = ok || worse(c, best)
		out.more[candidate] = Cost{max(0, c.Lost[commitment.Yes]-best.Lost[commitment.Yes]), max(0, c.Lost[commitment.Unknown]-best.Lost[commitment.Unknown])}
		dangerous(candidate)
	}
	for i := range l.Absent {
		if id := l.Absent[i].Broker; slices.Contains(l.Replicas, id) && !slices.Contains(l.Electable(), id) {
			dangerous(id)
		}
	}
	return out, ok
}

// worse reports whether a leads to more loss than b.
func worse(a, b *model.Candidacy) bool {
	return a.Lost[commitment.Yes] > b.Lost[commitment.Yes] || a.Lost[commitment.Unknown] > b.Lost[commitment.Unknown] ||
		a.BrokenCount > b.BrokenCount || a.Forks() > b.Forks() || len(a.CutShort) > len(b.CutShort)
}
