package starts

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/decision"
	"kafsck/internal/lists"
)

// Route is a way to a start. Each has its own proof that the start destroys no record's last copy.
type Route uint8

// The routes.
const (
	// NoRoute removes no obstacle.
	NoRoute Route = iota
	// OneDisk starts one broker of several from its own files. The conditions and the kept ends of its logs are the proof.
	OneDisk
	// OnlyNode starts a node that can truncate no other replica: a cluster's only node, a controller, or Graylog.
	OnlyNode
	// BesideLeaders starts the one stopped broker among running leaders that have all committed records.
	BesideLeaders
	// AllDisks starts the stopped brokers in the order that the models of the controller and of truncation show to be safe.
	AllDisks
	// ChosenLeaders is AllDisks with a prediction for each possible leader, which needs neither metadata nor an order.
	ChosenLeaders
)

// ofOtherReplicas are the obstacles that only concern what the replicas do to each other.
var ofOtherReplicas = []decision.Obstacle{decision.UnseenReplicas, decision.UncheckedDisks, decision.NoMetadata, decision.Undetermined,
	decision.Loss, decision.Divergence, decision.NoQuorum, decision.Election, decision.DamagedLeader, decision.OlderShards, decision.Unsaved, decision.RebuiltNode}

// removes has the obstacles that the steps of each route for one node remove. cluster.go has those of the other routes.
var removes = map[Route][]decision.Obstacle{
	OneDisk:       slices.Concat(ofOtherReplicas, []decision.Obstacle{decision.MissingDirectory, decision.Refetch, decision.MetadataRefetch, decision.NewDisk}),
	OnlyNode:      ofOtherReplicas,
	BesideLeaders: {decision.UnexaminedLogs, decision.OlderShards, decision.NoMetadata, decision.Election, decision.DamagedLeader, decision.Unsaved},
}

// IsOfCluster reports whether a route starts several brokers on the evidence of all disks.
func (r Route) IsOfCluster() bool { return r == AllDisks || r == ChosenLeaders }

// After returns the obstacles that remain after the steps of a route for one node.
func (l Obstacles) After(route Route) Obstacles { return l.Without(removes[route]...) }

// Left returns the obstacles to the start of some nodes for which a route has no step.
func (j *Judgement) Left(route Route, nodes ...model.BrokerRef) Obstacles {
	if !route.IsOfCluster() {
		return j.Obstacles.For(nodes...).After(route)
	}
	return lists.Without(j.standing(route, nodes), func(o Obstacle) bool { return remedies[o.Kind] != nil })
}
