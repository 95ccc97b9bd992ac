package incident

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/logdir"
)

// IsNewDisk reports whether an error of the inputs is only about a folder that the operator has declared a new disk. A
// folder that belongs to no node among the inputs counts if a node is declared dead. The metadata show any other that is absent.
func (inc *Incident) IsNewDisk(e logdir.PathError) bool {
	return e.HasNoLogDir() && slices.ContainsFunc(inc.Clusters, func(cl *model.Cluster) bool {
		if at := slices.IndexFunc(cl.EmptyDisks, func(d model.EmptyDisk) bool { return slices.Contains(d.Paths, e.Path) }); at >= 0 {
			return cl.EmptyDisks[at].IsNew
		}
		return cl.State != nil && model.LacksAnyOf(cl, cl.Dead)
	})
}
