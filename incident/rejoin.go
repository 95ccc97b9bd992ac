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
