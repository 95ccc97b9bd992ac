package incident

import (
	"kafsck/incident/inspect"
	"kafsck/incident/model"
	"kafsck/logdir"
)

// HasOtherDisks reports whether a broker has registered log directories that are not among the inputs.
func HasOtherDisks(cl *model.Cluster, b *logdir.Broker) bool {
	return len(inspect.OtherDisks(cl, b)) > 0
}

// HasAllOldDisks reports whether every registered log directory of a broker is among the inputs, or was replaced by a new disk
// that is.
func HasAllOldDisks(cl *model.Cluster, b *logdir.Broker) bool {
	lacking := len(inspect.OtherDisks(cl, b))
	for _, d := range cl.EmptyDisks {
		if d.IsNew && d.Broker == b.ID {
			lacking -= len(d.Paths)
		}
	}
	return lacking <= 0
}
