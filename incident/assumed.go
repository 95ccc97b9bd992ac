package incident

import (
	"kafsck/broker"
	"kafsck/incident/internal/ensemble"
	"kafsck/internal/admin/clusterstate"
)

// AssumeRelease makes all findings and commands those for a Kafka release that the user has named. Call it before
// Findings and Partitions.
func (inc *Incident) AssumeRelease(v broker.Version) {
	for _, cl := range inc.Clusters {
		cl.NamedRelease = v
	}
}

// StateInZooKeeper returns what the ZooKeeper servers among these inputs know of a cluster whose brokers are among
// other inputs, or nil.
func (inc *Incident) StateInZooKeeper(cl *Cluster) (*clusterstate.State, error) {
	return ensemble.StateOf(inc.inputs(), cl)
}
