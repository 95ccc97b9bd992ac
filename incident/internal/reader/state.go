package reader

import (
	"kafsck/incident/internal/model"
	"kafsck/incident/internal/quorum"
	"kafsck/internal/admin/clusterstate"
)

// stateSources lists the stores from which the state of a cluster can be read. Each function returns
// nil if its store is not among the inputs, and adds failed reads to Inputs.Errors.
var stateSources = []func(*model.Inputs, *model.Cluster) *clusterstate.State{
	quorum.ReadState,
}

// readState sets the state of a cluster from the first source that has one. It calls every source,
// because each also reads what the checks of its own files need.
func readState(inc *model.Inputs, cl *model.Cluster) {
	cl.Properties = model.StaticProperties(inc.Options)
	for _, read := range stateSources {
		if state := read(inc, cl); cl.State == nil {
			cl.State = state
		}
	}
}
