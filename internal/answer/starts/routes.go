package starts

import (
	"slices"

	"kafsck/internal/base/decision"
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
	decision.Loss, decision.Divergence, decision.NoQuorum, decision.Election, decision.DamagedLeader, decision.OlderShards}

// ofEarlierPhases are the obstacles that the phases before the start of a cluster have dealt with. They have asked for the
// disks that matter, compared the replicas, kept or exported the records, and repaired the files.
var ofEarlierPhases = []decision.Obstacle{decision.UnseenReplicas, decision.UnexaminedLogs, decision.OtherDisks, decision.OwnMetadata, decision.Undetermined,
	decision.Loss, decision.Divergence, decision.DeadNode, decision.Repair, decision.Refetch, decision.Comparison, decision.NewDisk, decision.FullDisk}

// removes has the obstacles that the steps of each route remove.
var removes = map[Route][]decision.Obstacle{
	OneDisk:       slices.Concat(ofOtherReplicas, []decision.Obstacle{decision.MissingDirectory, decision.Refetch, decision.MetadataRefetch, decision.NewDisk}),
	OnlyNode:      ofOtherReplicas,
	BesideLeaders: {decision.UnexaminedLogs, decision.OlderShards, decision.NoMetadata, decision.Election, decision.DamagedLeader},
	AllDisks:      ofEarlierPhases,
	ChosenLeaders: slices.Concat(ofEarlierPhases, []decision.Obstacle{decision.Filtered, decision.OlderShards, decision.NoMetadata, decision.NoQuorum, decision.Election}),
}

// After returns the obstacles that remain after the steps of a route.
func (l Obstacles) After(route Route) Obstacles { return l.Without(removes[route]...) }
