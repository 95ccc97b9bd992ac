package incident

import (
	"context"

	"kafsck/incident/inspect"
	"kafsck/incident/model"
	"kafsck/incident/rejoin"
	"kafsck/kraft"
	"kafsck/logdir"
)

// These types say what a replica needs before its broker starts, and what that start has done.
type (
	OwnLog   = model.OwnLog
	AtStart  = model.AtStart
	Standing = model.Standing
	KeptEnds = model.KeptEnds
)

// The values of AtStart.
const (
	FindsIntact = model.FindsIntact
	FindsShort  = model.FindsShort
	Misreads    = model.Misreads
	KeepsHole   = model.KeepsHole
	KeepsDamage = model.KeepsDamage
)

// The values of Standing.
const (
	UnknownStanding = model.UnknownStanding
	HasInSyncPeer   = model.HasInSyncPeer
	LastInSync      = model.LastInSync
	OnlyReplica     = model.OnlyReplica
)

// StandingOf returns the standing of a broker's replica, given the history of its partition.
func StandingOf(changes []kraft.Change, broker BrokerRef) Standing {
	return model.StandingOf(changes, broker)
}

// IsUnelectable reports whether no clean election can choose a broker before it has caught up.
func IsUnelectable(state *kraft.Change, broker BrokerRef) bool {
	return model.IsUnelectable(state, broker)
}

// HasUnreadReplica reports whether the inputs have one replica of a partition, and there may be others.
func HasUnreadReplica(p *Partition) bool { return model.HasUnreadReplica(p) }

// IsEntire reports whether a log directory is a broker's own, or a copy of all its files.
func IsEntire(d *logdir.LogDir) bool { return model.IsEntire(d) }

// LastStart says what the last start of a broker has done to the ends that kafsck prestart kept before it.
func LastStart(ctx context.Context, cl *Cluster, b *logdir.Broker) KeptEnds {
	return rejoin.LastStart(ctx, cl, b)
}

// HasOtherDisks reports whether a broker has registered log directories that are not among the inputs.
func HasOtherDisks(cl *Cluster, b *logdir.Broker) bool { return len(inspect.OtherDisks(cl, b)) > 0 }
