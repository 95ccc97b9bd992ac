package reader

import (
	"slices"

	"kafsck/incident/activity"
	"kafsck/incident/model"
	"kafsck/logdir"
	"kafsck/replica/copywindow"
)

// SetWindow stores when a node was copied, and decides from that whether it ran.
func SetWindow(cl *model.Cluster, b *logdir.Broker, w copywindow.Window) {
	cl.Disks[b].Window = w
	cl.Disks[b].Activity = activityOf(cl, b, w)
}

func activityOf(cl *model.Cluster, b *logdir.Broker, w copywindow.Window) activity.Value {
	v := activity.Value{LooksStopped: w.State == copywindow.Stopped}
	// Rebuilt metadata have no broker that a controller could fence.
	canBeFenced := (cl.State == nil || len(cl.State.Brokers) > 0) && slices.ContainsFunc(cl.Brokers, cl.IsDedicatedController)
	switch {
	case b.IsLocked():
		v.Source = activity.Lock
	case w.Confirmed:
		v.Source = activity.Operator
	case copywindow.SeenRunning(b):
		v.Source = activity.Bundle
	case w.State == copywindow.Consistent && canBeFenced:
		v.Source = activity.NoFencing
	}
	isStatedRunning := v.Source == activity.Operator && !v.LooksStopped
	isSeenRunning := v.Source == activity.Lock || w.State == copywindow.Running
	switch {
	case isSeenRunning, isStatedRunning, v.Source == activity.NoFencing:
		v.State = activity.Running
	case v.LooksStopped && !w.MayBeSnapshot:
		v.State = activity.Down
	}
	return v
}
