package reader

import (
	"slices"
	"testing"

	"kafsck/incident/internal/model"
	"kafsck/internal/admin/clusterstate"
)

// AddStateSource adds a source that always returns state, until the test ends.
func AddStateSource(t *testing.T, state *clusterstate.State) {
	before := stateSources
	stateSources = append(slices.Clip(before), func(*model.Inputs, *model.Cluster) *clusterstate.State { return state })
	t.Cleanup(func() { stateSources = before })
}
