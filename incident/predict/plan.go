package predict

import (
	"cmp"
	"maps"
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// ElectionPlan is one order of stops, settings, starts and elections for all partitions of a cluster. They are planned
// together, because starting the best replica of one partition may elect the worst replica of another.
type ElectionPlan struct {
	Cluster *model.Cluster
	list    []planned
}

// Plans gathers partitions, by cluster.
type Plans []*ElectionPlan

// Add adds a partition to the plan of its cluster.
func (ps *Plans) Add(p *model.Partition) {
	x, ok := planOf(p)
	if !ok {
		return
	}
	i := slices.IndexFunc(*ps, func(e *ElectionPlan) bool { return e.Cluster == p.Cluster })
	if i < 0 {
		i = len(*ps)
		*ps = append(*ps, &ElectionPlan{Cluster: p.Cluster})
	}
	(*ps)[i].list = append((*ps)[i].list, x)
}

// Course is the plan as steps, in this order.
type Course struct {
	// Unset lists the topics whose unclean.leader.election.enable must be turned off before any start. Otherwise the
	// controller elects whichever replica is up first.
	Unset []UncleanTopic
	// Offline is set if no broker is up, or no majority of the controllers. Only server.properties can be changed then.
	Offline bool
	// Stop lists the running brokers that would lead instead of the best replica. Hold lists the stopped brokers that
	// must not start yet.
	Stop, Hold []int32
	// Starts are in order. Each must wait for the elections of the one before it.
	Starts []BrokerElections
	// Preferred lists the partitions whose best replica is in the ISR but does not lead. Leaders has the broker of that
	// replica for each.
	Preferred []ElectedPartition
	Leaders   []int32
	// Conflicts are partitions that do not get the leader that is best for them.
	Conflicts []PlanConflict
	// Voters are the members of the metadata quorum. HeldVoters are those that are down during an election.
	Voters, HeldVoters []int32
	// DeadVoters counts the members whose disks are gone.
	DeadVoters int
}

// UncleanTopic is a topic with unclean.leader.election.enable, and where that is set.
type UncleanTopic struct {
	Topic, Source string
}

// BrokerElections is a start of a broker, and what is elected then.
type BrokerElections struct {
	Broker    int32
	Automatic []ElectedPartition // by the controller itself
	Unclean   []ElectedPartition // by command
	// Resumed are partitions that had been waiting for this broker as the last of their crashed
	// in-sync replicas. The controller elects one of those by itself, not necessarily this one.
	Resumed []ElectedPartition
}

// PlanConflict is a partition whose best leader must start too late, because other partitions need another
// broker first.
type PlanConflict struct {
	ElectedPartition
	Wanted, First int32 // First starts before Wanted, and is elected instead
	More          Cost  // what that loses in addition to what is lost anyway
}

// Needed reports whether there is anything to do.
func (c *Course) Needed() bool {
	return len(c.Unset) > 0 || len(c.Stop) > 0 || len(c.Preferred) > 0 || len(c.Conflicts) > 0 ||
		slices.ContainsFunc(c.Starts, BrokerElections.Elects)
}

// Elects reports whether any partition gets a leader with this start.
func (s BrokerElections) Elects() bool { return len(s.Automatic)+len(s.Unclean)+len(s.Resumed) > 0 }

// Course orders the steps. In a conflict it chooses the order that loses the fewest records.
func (e *ElectionPlan) Course() *Course {
	out := &Course{}
	stop := map[int32]bool{}
	cl := e.Cluster
	for x := range lists.Pointers(e.list) {
		if x.kind == model.Unclean && x.leader >= 0 {
			stop[x.leader] = true
			for _, id := range x.before {
				if mayBeUp(cl, id) { // if it runs, it is elected instead of the wanted replica
					stop[id] = true
				}
			}
		}
	}
	var open []*planned
	nodes, source := map[int32]bool{}, map[string]UncleanTopic{}
	out.Offline = !takesRequests(cl)
	for _, copied := range e.list {
		x := &copied
		// Only a running cluster can change a topic's setting, so the first broker to start is elected.
		if out.Offline && x.unclean.Enabled && x.unclean.Source != "--server-properties" {
			x.before, x.forced, x.byUnclean = slices.Concat(x.before, x.byUnclean), x.byUnclean, nil
		}
		if x.kind == model.Preferred {
			out.Preferred, out.Leaders = append(out.Preferred, x.ElectedPartition), append(out.Leaders, x.wanted)
			continue
		}
		if x.kind == model.NoElection && !stop[x.wanted] {
			continue
		}
		open = append(open, x)
		nodes[x.wanted] = true
		for _, id := range slices.Concat(x.before, x.awaited) {
			nodes[id] = true
		}
		for _, id := range x.byUnclean {
			if isDown(cl, id) {
				nodes[id] = true
			}
		}
		if len(x.byUnclean) > 0 {
			source[x.Topic] = UncleanTopic{x.Topic, x.unclean.Source}
		}
	}
	for _, name := range lists.SortedKeys(source) {
		out.Unset = append(out.Unset, source[name])
	}
	for _, id := range cl.Dead { // its new disk is empty, so it starts only after all elections
		delete(nodes, id)
	}
	out.Stop = lists.SortedKeys(stop)
	out.order(open, nodes, func(id int32) bool { return !stop[id] && !isDown(cl, id) })
	for i, s := range out.Starts {
		broker := s.Broker
		if i > 0 && !stop[broker] && slices.ContainsFunc(open, func(x *planned) bool {
			return slices.Contains(x.before, broker) || slices.Contains(x.byUnclean, broker) && isDown(cl, broker) && !slices.Contains(x.awaited, broker)
		}) {
			out.Hold = append(out.Hold, broker)
		}
	}
	slices.Sort(out.Hold)
	if m := cl.Metadata; m != nil {
		out.voters(cl, m)
	}
	return out
}

// isDown reports whether a broker is down. Without a majority of the controllers the metadata cannot record that, so
// its disk has to show it.
func isDown(cl *model.Cluster, id int32) bool {
	return !model.IsInService(cl, id) || looksStopped(cl, id)
}

// mayBeUp is the opposite of isDown, except that both hold if a gap in the metadata may hide the broker's return.
func mayBeUp(cl *model.Cluster, id int32) bool {
	return model.MayBeInService(cl, id) && !looksStopped(cl, id)
}

func looksStopped(cl *model.Cluster, id int32) bool {
	d := cl.Disks[cl.Broker(id)]
	return d != nil && d.Activity.LooksStopped
}

// isVoterDown reports whether a controller is down. A dedicated one is assumed to run unless its disk is dead.
func isVoterDown(cl *model.Cluster, id int32) bool {
	return slices.Contains(cl.Dead, id) || cl.State.Brokers[id] != nil && isDown(cl, id)
}

// takesRequests reports whether a broker is up, and a majority of the controllers.
func takesRequests(cl *model.Cluster) bool {
	voters := model.VoterIDs(cl)
	up := lists.Without(voters, func(id int32) bool { return isVoterDown(cl, id) })
	return (len(voters) == 0 || 2*len(up) > len(voters)) &&
		slices.ContainsFunc(slices.Collect(maps.Keys(cl.State.Brokers)), func(id int32) bool { return !isDown(cl, id) })
}

// KeepingLeaders returns the plan for only those partitions that have no leader.
func (e *ElectionPlan) KeepingLeaders() *ElectionPlan {
	return &ElectionPlan{e.Cluster, lists.Without(e.list, func(x planned) bool { return x.leader >= 0 })}
}

// order chooses the order of the starts. The next broker is always the one whose start loses the fewest records in the
// partitions that still wait for their best leader. Brokers that are running come first, since nothing holds them back.
func (c *Course) order(open []*planned, nodes map[int32]bool, runs func(id int32) bool) {
	for len(nodes) > 0 {
		next, cost, wanted := int32(-1), Cost{}, 0
		choices := lists.SortedKeys(nodes)
		if slices.ContainsFunc(choices, runs) {
			choices = slices.DeleteFunc(choices, func(id int32) bool { return !runs(id) })
		}
		for _, id := range choices {
			var sum Cost
			n, harmed := 0, false
			for _, x := range open {
				switch {
				case x.wanted == id || slices.Contains(x.awaited, id):
					n++
				case slices.Contains(x.before, id):
					harmed = true
					sum.Committed += x.more[id].Committed
					sum.Maybe += x.more[id].Maybe
				}
			}
			if harmed && sum == (Cost{}) {
				sum.Maybe = 1 // the harm is an open transaction, a divergence or an unknown loss, and must still count
			}
			// A broker that is wanted nowhere gains nothing by going early.
			if next < 0 || n > 0 && (wanted == 0 || sum.less(cost) || sum == cost && n > wanted) {
				next, cost, wanted = id, sum, n
			}
		}
		delete(nodes, next)
		step := BrokerElections{Broker: next}
		var rest []*planned
		for _, x := range open {
			switch {
			case len(x.awaited) > 0 && slices.ContainsFunc(x.awaited, func(b int32) bool { return nodes[b] }):
				rest = append(rest, x)
			case len(x.awaited) > 0:
				step.Resumed = append(step.Resumed, x.ElectedPartition)
			case x.wanted == next && x.kind == model.Unclean:
				step.Unclean = append(step.Unclean, x.ElectedPartition)
			case x.wanted == next || slices.Contains(x.equals, next):
				step.Automatic = append(step.Automatic, x.ElectedPartition)
			case slices.Contains(x.before, next):
				c.Conflicts = append(c.Conflicts, PlanConflict{x.ElectedPartition, x.wanted, next, x.more[next]})
				if x.kind == model.Unclean || slices.Contains(x.forced, next) { // it may be outside the ISR too
					step.Unclean = append(step.Unclean, x.ElectedPartition)
				}
			default:
				rest = append(rest, x)
			}
		}
		open = rest
		c.Starts = append(c.Starts, step)
	}
	slices.SortFunc(c.Conflicts, func(a, b PlanConflict) int {
		return cmp.Or(cmp.Compare(b.More.Committed, a.More.Committed), cmp.Compare(a.Name, b.Name))
	})
}

// voters notes which controllers the plan keeps down.
func (c *Course) voters(cl *model.Cluster, m *kraft.Log) {
	var later []BrokerElections // the starts after the first one that waits for an election
	if i := slices.IndexFunc(c.Starts, BrokerElections.Elects); i >= 0 {
		later = c.Starts[i+1:]
	}
	for _, v := range m.Voters {
		c.Voters = append(c.Voters, v.ID)
		switch first := slices.ContainsFunc(c.Starts[:len(c.Starts)-len(later)], func(s BrokerElections) bool { return s.Broker == v.ID }); {
		case slices.Contains(cl.Dead, v.ID):
			if !slices.Contains(cl.Quorum.Restored, v.ID) { // a restored one runs as a controller only
				c.DeadVoters++
			}
		case len(c.Starts) > 0 && !first && (slices.Contains(c.Stop, v.ID) || isVoterDown(cl, v.ID)):
			c.HeldVoters = append(c.HeldVoters, v.ID)
		}
	}
	slices.Sort(c.Voters)
	slices.Sort(c.HeldVoters)
}

// Majority is how many controllers must be up.
func (c *Course) Majority() int { return len(c.Voters)/2 + 1 }
