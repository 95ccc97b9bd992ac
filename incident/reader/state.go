package reader

import (
	"kafsck/broker/clusterstate"
	"kafsck/incident/ensemble"
	"kafsck/incident/model"
	"kafsck/incident/quorum"
)

// StateSources lists the stores from which the state of a cluster can be read. Each function returns
// nil if its store is not among the inputs, and adds failed reads to Inputs.Errors.
var StateSources = []func(*model.Inputs, *model.Cluster) *clusterstate.State{
	quorum.ReadState,
	ensemble.ReadState,
}

// readState sets the state of a cluster from the last source that has one. A later source can see
// what the earlier ones found, and so decide which store was in charge during a migration.
func readState(inc *model.Inputs, cl *model.Cluster) {
	cl.Properties, cl.NamedRelease = model.StaticProperties(inc.Options), inc.Options.Release
	for _, read := range StateSources {
		if state := read(inc, cl); state != nil {
			cl.State = state
		}
	}
	cl.Timing = clusterstate.TimingOf(cl.State, cl.Properties)
}
