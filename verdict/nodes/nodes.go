// Package nodes has the one table that says which nodes were running when the inputs were taken, and what shows that.
package nodes

import (
	"slices"

	"kafsck/incident"
	"kafsck/incident/activity"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica/copywindow"
	"kafsck/verdict"
)

// Node is a row of the table.
type Node struct {
	Broker model.BrokerRef
	activity.Value
	// IsHot is set if its files were read at different moments, or look like that because of a crash.
	IsHot bool
	// HasReplicas is false for a separate controller, and for a new disk.
	HasReplicas bool
	// IsRegistered is set if the newest metadata show it as serving. It may have started after it was copied.
	IsRegistered bool
	// IsFenced is set if the newest metadata know it, and show it as not serving. It may have gone down after it was copied.
	IsFenced bool
	// AwaitsQuorum is set if it has crashed and was started again, and no controller could record either.
	AwaitsQuorum bool

	isStopped bool
	// wasSeenRunning is set if it held its lock when its files were read, whatever the operator has stated.
	wasSeenRunning bool
}

// Table has the nodes among the inputs, and the dead ones.
type Table []Node

// Of returns the table of some inputs.
func Of(inc *incident.Incident) (t Table) {
	for _, cl := range inc.Clusters {
		for _, b := range cl.Brokers {
			t = append(t, rowOf(cl, b))
		}
		for _, b := range verdict.BrokerRefs(cl.Dead...) {
			if cl.Broker(b.ID) == nil {
				t = append(t, Node{Broker: b, Value: activity.Value{State: activity.Dead, Source: activity.Operator}})
			}
		}
	}
	return t
}

func rowOf(cl *model.Cluster, b *logdir.Broker) Node {
	w := cl.Disks[b].Window
	n := Node{Broker: cl.BrokerRefs[b], Value: cl.Disks[b].Activity, IsHot: w.Hot(), HasReplicas: b.HasPartitions(), IsRegistered: b.IDKnown && model.IsInService(cl, b.ID)}
	isInMetadata := b.IDKnown && cl.State != nil && cl.State.Brokers[b.ID] != nil
	n.IsFenced = isInMetadata && !n.IsRegistered
	n.wasSeenRunning = copywindow.SeenRunning(b)
	n.AwaitsQuorum = cl.Disks[b].AwaitsQuorum
	return n
}

// WithStopped adds the brokers that the verdicts on the partitions have found down. Some are not among the inputs. A proof
// that a broker was running outranks those verdicts.
func (t Table) WithStopped(brokers []model.BrokerRef) Table {
	t = slices.Clone(t)
	for _, b := range lists.Without(brokers, t.IsProvedRunning) {
		at := slices.IndexFunc(t, func(n Node) bool { return n.Broker == b })
		if at < 0 {
			at = len(t)
			t = append(t, Node{Broker: b})
		}
		n := &t[at]
		n.isStopped = true
		if n.Source == activity.Files || n.Source == activity.NoFencing {
			n.State = activity.Down
			n.Source = activity.Replicas
		}
	}
	return t
}

// Stopped returns the brokers that some judged partition lacks because they are down.
func (t Table) Stopped() []model.BrokerRef {
	return verdict.Union(nil, t.Where(func(n Node) bool { return n.isStopped })...)
}

// IsStopped reports whether a broker is among those of Stopped.
func (t Table) IsStopped(b model.BrokerRef) bool {
	return slices.ContainsFunc(t, func(n Node) bool { return n.Broker == b && n.isStopped })
}

// Where returns the nodes for which is returns true.
func (t Table) Where(is func(Node) bool) (list []model.BrokerRef) {
	for _, n := range t {
		if is(n) {
			list = append(list, n.Broker)
		}
	}
	return list
}

// IsProvedRunning reports whether something shows that a node was running, and not just that nothing stopped it.
func (t Table) IsProvedRunning(b model.BrokerRef) bool {
	return slices.Contains(t.Where(func(n Node) bool { return n.State == activity.Running && n.Runs() }), b)
}

// Runs is activity.Value.Runs for one broker.
func (t Table) Runs(b model.BrokerRef) bool { return slices.Contains(t.Where(Node.Runs), b) }

// SeemsToServe is like IsProvedRunning, but includes a hot copy, and leaves out a process that has not registered.
func (t Table) SeemsToServe(b model.BrokerRef) bool {
	return slices.Contains(t.Where(func(n Node) bool {
		return n.IsHot || n.Serves()
	}), b)
}

// IsUnfenced is like SeemsToServe, but includes a broker of which the files show only that no controller has fenced it.
func (t Table) IsUnfenced(b model.BrokerRef) bool {
	return t.SeemsToServe(b) || slices.Contains(t.Where(func(n Node) bool { return n.Source == activity.NoFencing }), b)
}

// Locked returns the nodes that run on their directories among the inputs.
func (t Table) Locked() []model.BrokerRef {
	return t.Where(Node.IsLocked)
}

// HasProcess reports whether a node was seen to hold its lock. It may still wait for the quorum, and no metadata then show it.
func (t Table) HasProcess(b model.BrokerRef) bool {
	return slices.Contains(t.Where(Node.HasProcess), b)
}

// Unsure returns the brokers of which only the operator can say whether they were running. afterStart is set once the
// brokers are back: without new records, a copy then looks as if it were from before the start.
func (t Table) Unsure(afterStart bool) []model.BrokerRef {
	return t.Where(func(n Node) bool {
		isInferred := n.Source == activity.Files && n.HasReplicas && n.Broker.Known
		if afterStart && n.LooksStopped {
			return isInferred && n.IsRegistered
		}
		return isInferred && n.State == activity.Unknown
	})
}

// FencedSinceCopy returns the brokers with replicas that only the newest metadata show as down. An idle broker's files are
// much older than its fencing, and so look like those of a running one.
func (t Table) FencedSinceCopy() []model.BrokerRef {
	return t.Where(func(n Node) bool {
		isInferred := n.Source == activity.Files || n.Source == activity.NoFencing
		isBroker := n.HasReplicas && n.Broker.Known
		return isBroker && isInferred && n.IsFenced
	})
}
