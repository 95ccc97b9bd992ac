package starts

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/decision"
	"kafsck/internal/lists"
)

// On the routes of a cluster, an obstacle ends in one of two ways: the other disks show that it does no harm, or a step in
// the list removes it.

// Steps is what a finished list does before and around its starts.
type Steps struct {
	// Keeps is set if a step keeps the records that some replica lacks, or if there is only one node, whose repair keeps them.
	Keeps bool
	// Exports is set if a step exports the lost records, before the start or from what the folder has kept.
	Exports bool
	// Formatted are the nodes whose new disks a step prepares, and Started all that the list starts.
	Formatted, Started []int32
}

// remedies has the obstacles for which a cluster's steps have a remedy, and says whether a list has that.
var remedies = map[decision.Obstacle]func(Facts, Obstacle, Steps) bool{
	decision.Unsaved: func(f Facts, _ Obstacle, s Steps) bool {
		return (s.Keeps || !f.HasUnkept) && (s.Exports || !f.HasUnexported)
	},
	// The list has to start a dead node itself, because only then does it come last.
	decision.DeadNode: func(f Facts, _ Obstacle, s Steps) bool {
		return !slices.ContainsFunc(f.Case.Restart.Dead, func(id int32) bool { return !slices.Contains(s.Started, id) && !slices.Contains(f.Retired, id) })
	},
	decision.NewDisk: func(f Facts, o Obstacle, s Steps) bool {
		isBare := slices.ContainsFunc(f.Metadata.EmptyDisks, func(d model.EmptyDisk) bool { return o.Broker.Is(d.Broker) && len(d.Paths) > 0 })
		return !isBare || o.Broker.In(s.Formatted)
	},
	// Freeing space changes the files, so a start can only follow in a later list.
	decision.FullDisk: func(Facts, Obstacle, Steps) bool { return false },
}

// ofChosenLeaders are the obstacles that a prediction for each possible leader makes up for. Its steps export what they drop.
var ofChosenLeaders = []decision.Obstacle{decision.Filtered, decision.OlderShards, decision.NoMetadata, decision.OwnMetadata, decision.NoQuorum,
	decision.Election, decision.Unsaved}

// isHarmless reports whether the disks of a cluster show that an obstacle costs no record when some nodes start.
func (f Facts) isHarmless(o Obstacle, nodes []model.BrokerRef) bool {
	x := &f.Case.Restart
	switch o.Kind {
	case decision.UnseenReplicas, decision.Comparison:
		return !f.LacksDecisiveDisk
	case decision.OtherDisks:
		return !f.LacksPartitions
	case decision.UnexaminedLogs: // the findings say what a plan can do for those logs
		return !x.Unverified
	case decision.Undetermined:
		return len(x.MayHaveCrashed) == 0
	case decision.Loss, decision.Divergence: // a start can add to those only through Unsaved and Election
		return true
	case decision.Repair, decision.Refetch: // the election and the truncation are predicted for the log as it is
		isConcerned := func(b model.BrokerRef) bool { return o.Broker.Name == "" || o.Broker == b }
		return !slices.ContainsFunc(f.awaitingPlan(nodes), isConcerned)
	}
	return false
}

// awaitingPlan returns those of some nodes whose files a plan can still improve. If there is a plan, the steps apply it first.
func (f Facts) awaitingPlan(nodes []model.BrokerRef) []model.BrokerRef {
	if f.Plan != nil {
		return nil
	}
	return lists.Filter(nodes, func(b model.BrokerRef) bool { return slices.Contains(f.Case.Restart.Damaged, b) })
}

// standing returns the obstacles of some nodes that are not harmless on a route of a cluster.
func (j *Judgement) standing(route Route, nodes []model.BrokerRef) Obstacles {
	own := j.Obstacles.For(nodes...)
	if route == ChosenLeaders {
		own = own.Without(ofChosenLeaders...)
	}
	return lists.Without(own, func(o Obstacle) bool { return j.facts.isHarmless(o, nodes) })
}

// Unremoved returns the obstacles to the start of some nodes that no step of a finished list removes.
func (j *Judgement) Unremoved(route Route, s Steps, nodes ...model.BrokerRef) Obstacles {
	return lists.Without(j.standing(route, nodes), func(o Obstacle) bool {
		isRemoved := remedies[o.Kind]
		return isRemoved != nil && isRemoved(j.facts, o, s)
	})
}
