package folder

import (
	"slices"

	"kafsck/cli/internal/statement"
	"kafsck/incident"
	"kafsck/internal/answer/nodes"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/lists"
	"kafsck/logdir"
)

// nodeOf returns the node of some inputs that has an id, or nil.
func nodeOf(inc *incident.Incident, id int32) *logdir.Broker {
	found, _ := lists.Find(inc.Case.Brokers, func(b *logdir.Broker) bool { return b.IDKnown && b.ID == id })
	return found
}

// outOfService counts the brokers with partitions that are not running, according to the operator or the inputs. All of
// them count if a disk is dead, because the steps for that are those of an outage.
func outOfService(inc *incident.Incident, stated statement.List) (down, all int) {
	var opt incident.Options
	stated.Apply(&opt)
	table := nodes.Of(inc)
	all = max(len(table.Where(func(n nodes.Node) bool { return n.HasReplicas })), 1)
	if opt.Stopped || len(opt.Dead) > 0 {
		return all, all
	}
	inferred := lists.Without(table.OutOfService(), func(b incident.BrokerRef) bool { return slices.Contains(opt.Running, b.ID) })
	return len(verdict.Union(verdict.BrokerRefs(opt.Down...), inferred...)), all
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
