package incident

import (
	"slices"

	"kafsck/incident/internal/model"
	"kafsck/logdir"
)

// EmptyDisk describes the log directories of one node that have lost their content.
type EmptyDisk = model.EmptyDisk

// IsNewDisk reports whether an error of the inputs is only about a folder that the operator has declared a new disk.
func (inc *Incident) IsNewDisk(e logdir.PathError) bool {
	return e.HasNoLogDir() && slices.ContainsFunc(inc.Clusters, func(cl *Cluster) bool {
		return slices.ContainsFunc(cl.EmptyDisks, func(d EmptyDisk) bool { return d.IsNew && slices.Contains(d.Paths, e.Path) })
	})
}
