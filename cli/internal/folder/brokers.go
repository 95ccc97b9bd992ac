package folder

import (
	"slices"

	"kafsck/cli/internal/statement"
	"kafsck/incident"
	"kafsck/internal/answer/nodes"
	"kafsck/logdir"
)

// nodeOf returns the node of some inputs that has an id, or nil.
func nodeOf(inc *incident.Incident, id int32) *logdir.Broker {
	for _, b := range inc.Case.Brokers {
		if b.IDKnown && b.ID == id {
			return b
		}
	}
	return nil
}

// someoneIsDown reports whether the operator or the inputs say that a broker with partitions is not running.
func someoneIsDown(inc *incident.Incident, stated statement.List) bool {
	var opt incident.Options
	stated.Apply(&opt)
	if opt.Stopped || len(opt.Down)+len(opt.Dead) > 0 {
		return true
	}
	return slices.ContainsFunc(nodes.Of(inc).OutOfService(), func(b incident.BrokerRef) bool { return !slices.Contains(opt.Running, b.ID) })
}
