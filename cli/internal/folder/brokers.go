package folder

import (
	"slices"

	"kafsck/cli/internal/statement"
	"kafsck/incident"
	"kafsck/internal/answer/nodes"
	"kafsck/internal/answer/verdict"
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

// isRepairing reports whether a single broker is down after a restore. That does not take the incident back to its start:
// without the closing check, the settled losses would count again, and the verdict would not ask for the same repair.
func (r *Run) isRepairing(inc *incident.Incident) bool {
	var opt incident.Options
	r.Stated.Apply(&opt)
	table := nodes.Of(inc)
	brokers := table.Where(func(n nodes.Node) bool { return n.HasReplicas })
	down := verdict.Union(verdict.BrokerRefs(opt.Down...), table.OutOfService()...)
	isOutage := opt.Stopped || len(opt.Dead) > 0 || len(down) >= min(2, len(brokers))
	return !isOutage && len(r.Receipts()) > 0
}

// stoppedTwice returns the brokers that the operator has stated to be down at two moments after the first evidence.
func (r *Run) stoppedTwice() (ids []int32) {
	last := map[int32]Moment{}
	for _, s := range r.Statements {
		if s.Flag != statement.Down || s.Moment == r.Rounds[0].seen.Moment {
			continue
		}
		if moment, seen := last[s.BrokerID()]; seen && moment != s.Moment {
			ids = append(ids, s.BrokerID())
		}
		last[s.BrokerID()] = s.Moment
	}
	return ids
}
