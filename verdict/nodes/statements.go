package nodes

import (
	"slices"

	"kafsck/incident"
	"kafsck/incident/activity"
	"kafsck/incident/model"
	"kafsck/verdict"
)

// Given enters what the operator has stated into the table of inputs that were opened without it.
func (t Table) Given(stated *incident.Options) Table {
	t = slices.Clone(t)
	for i := range t {
		switch n := &t[i]; {
		case n.isStatedDown(stated):
			n.State = activity.Down
			n.Source = activity.Operator
		case n.Broker.Known && slices.Contains(stated.Running, n.Broker.ID):
			n.State = activity.Running
			n.Source = activity.Operator
		}
	}
	for _, b := range verdict.BrokerRefs(stated.Dead...) {
		t = append(t, Node{Broker: b, Value: activity.Value{State: activity.Dead, Source: activity.Operator}})
	}
	return t
}

func (n Node) isStatedDown(stated *incident.Options) bool {
	isNamed := n.Broker.Known && slices.Contains(stated.Down, n.Broker.ID)
	return isNamed || (stated.Stopped && n.HasReplicas)
}

// Contradicts reports whether a broker that is stated to be down holds its lock. A service manager may have started it
// again, and it cannot register while it waits for the quorum.
func (t Table) Contradicts(stated *incident.Options) bool {
	return slices.ContainsFunc(t, func(n Node) bool { return n.HasReplicas && n.wasSeenRunning && n.isStatedDown(stated) })
}

// CountDown counts the nodes that are out of service, and the brokers with replicas. All of those count as down if a disk
// is dead, because the steps for that are those of an outage.
func (t Table) CountDown() (down, all int) {
	all = max(len(t.Where(func(n Node) bool { return n.HasReplicas })), 1)
	if slices.ContainsFunc(t, func(n Node) bool { return n.State == activity.Dead }) {
		return all, all
	}
	return len(t.Where(Node.isOutOfService)), all
}

// OutOfService returns the brokers with replicas that CountDown counts.
func (t Table) OutOfService() []model.BrokerRef {
	return t.Where(func(n Node) bool { return n.HasReplicas && n.isOutOfService() })
}

// isOutOfService reports whether the operator, or else both the files and the metadata, show a node as not serving.
func (n Node) isOutOfService() bool {
	if n.Source == activity.Operator {
		return n.State == activity.Down
	}
	isBroker := n.HasReplicas && n.Broker.Known
	return isBroker && n.LooksStopped && !n.IsRegistered
}
