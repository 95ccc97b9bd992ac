package incident

import (
	"kafsck/broker/clusterstate"
	"kafsck/incident/ensemble"
	"kafsck/incident/model"
)

// StateInZooKeeper returns what the ZooKeeper servers among these inputs know of a cluster whose brokers are among
// other inputs, or nil.
func (inc *Incident) StateInZooKeeper(cl *model.Cluster) (*clusterstate.State, error) {
	return ensemble.StateOf(inc.inputs(), cl)
}
