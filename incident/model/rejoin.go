package model

import (
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// AtStart says what a plain start does to a log. A higher value needs more from the operator.
type AtStart uint8

// The effects of a start.
const (
	FindsIntact AtStart = iota
	FindsShort          // the log has lost its end, or the start cuts it at its damage; a follower fetches the rest
	Misreads            // the start fails, or misreads a checkpoint or an index
	KeepsHole           // the log lacks earlier records, and Kafka does not notice
	KeepsDamage         // damaged batches stay in service
)

// Standing says which other replicas have the committed records of a log, by the last known state of its partition.
type Standing uint8

// The standings.
const (
	UnknownStanding Standing = iota
	HasInSyncPeer
	LastInSync
	OnlyReplica
)

// StandingOf returns the standing of a broker's replica. changes is the history of the partition.
func StandingOf(changes []kraft.Change, broker BrokerRef) Standing {
	last := lists.LastOrNil(changes)
	switch {
	case last == nil || !broker.Known:
		return UnknownStanding
	case len(lists.Without(last.Replicas, broker.Is)) == 0:
		return OnlyReplica
	case len(lists.Without(LastISR(changes), broker.Is)) == 0:
		return LastInSync
	}
	return HasInSyncPeer
}

// StandingIn is StandingOf, but also knows a cluster's only node whose metadata log is damaged.
func StandingIn(p *Partition, broker BrokerRef) Standing {
	if p.Cluster.IsAlone() {
		return OnlyReplica
	}
	return StandingOf(p.Changes, broker)
}

// LastISR returns the last ISR that had a member.
func LastISR(changes []kraft.Change) []int32 {
	for _, c := range slices.Backward(changes) {
		if len(c.ISR) > 0 {
			return c.ISR
		}
	}
	return nil
}

// IsUnelectable reports whether no clean election can choose a broker before it has caught up.
func IsUnelectable(state *kraft.Change, broker BrokerRef) bool {
	return !broker.In(state.ISR) && !broker.In(state.ELR)
}

// UnreadISR returns the members of the last known ISR that are neither among the inputs nor dead.
func UnreadISR(p *Partition) []int32 { return lists.Filter(LastISR(p.Changes), p.Cluster.IsAbsent) }

// OwnLog says what one replica needs before its broker starts. It is plain data, so that it can be stored in a shard.
type OwnLog struct {
	Broker BrokerRef
	// LogDir is the log directory that has it, as the inputs name it.
	LogDir  string
	AtStart AtStart
	// IsMisread is set if a checkpoint or an index needs a repair, whatever else is wrong.
	IsMisread bool
	// IsShort is set if a file shows that it has lost its end, whatever else is wrong. IsTorn is set if it ends in a part of a
	// batch or in unexplained zeros, so that it may have.
	IsShort, IsTorn bool
	// IsCutByRepair is set if it still ends where a repair has left it, below its earlier high watermark.
	IsCutByRepair bool `cbor:",omitempty"`
	// MayLackMarker is set if a short log ends in an open transaction.
	MayLackMarker bool
	// These are those of its Copy.
	IsEndCutOff, DropsRecords bool
	// Faults are its findings that need more than a start.
	Faults   []finding.Finding `cbor:",omitempty"`
	Standing Standing
	Bytes    int64
	// IsCleaned is set if cleaner-offset-checkpoint has a line for it, and HasCleanMarker if its broker has shut down cleanly.
	IsCleaned, HasCleanMarker bool
	// RefusesAcks is set if the ISR is below min.insync.replicas without it, and MayRefuseAcks if that setting is not known.
	RefusesAcks, MayRefuseAcks bool
	// MayLackOldest is set if its oldest segments were either deleted by hand or not copied.
	MayLackOldest bool
	// NeedsComparison is set if this disk shows that only the other replicas can make its start safe.
	NeedsComparison bool
	// IsUnelectable is set if the broker was in neither the ISR nor the ELR. It cannot enter them before it has caught up.
	IsUnelectable bool
	// OtherELR are the other eligible leader replicas of a last in-sync replica.
	OtherELR []int32 `cbor:",omitempty"`
	// KeepsTombstonesMs is delete.retention.ms if the log is compacted and another replica is in sync, and otherwise nil.
	KeepsTombstonesMs *int64 `cbor:",omitempty"`
	// UnreadISR are the other in-sync replicas, if it lacks records that they should have.
	UnreadISR []int32
	// TruncatedFiles are the names of the .deleted segments that a truncation has left. The start removes them.
	TruncatedFiles []string `cbor:",omitempty"`
	// AreTruncatedLeftOut is set if kafsck prestart has tried to keep those files, and could not.
	AreTruncatedLeftOut bool `cbor:",omitempty"`
}

// KeptEnds counts the ends of logs that kafsck prestart has kept, by what the start has done to them.
type KeptEnds struct{ Intact, Truncated, Open int }

// HasUnreadPeer reports whether UnreadISR has a member. It also holds for a single broker whose inputs do not show the
// other replicas, because it uses ZooKeeper or has its metadata log on another disk.
func HasUnreadPeer(p *Partition) bool {
	cl := p.Cluster
	if cl.State != nil {
		return len(UnreadISR(p)) > 0
	}
	isOneBroker := len(cl.Brokers) == 1 && cl.Brokers[0].IDKnown && len(cl.Dead) == 0
	hasNoLeaderInFiles := p.Ruling.Guess || p.Ruling.Basis == LeaderByCluster
	if !isOneBroker || !hasNoLeaderInFiles {
		return false
	}
	lacksMetadataLog := len(cl.MetadataCopies) == 0 && cl.AbsentQuorum != ""
	return cl.UsesZooKeeper() || (lacksMetadataLog && slices.ContainsFunc(cl.Brokers[0].Dirs, IsEntire))
}

// IsEntire reports whether a log directory is a broker's own, or a copy of all its files. Nobody selects .lock for a copy.
func IsEntire(d *logdir.LogDir) bool {
	for f := range d.AllFiles() {
		if f.Kind == logdir.KindLock {
			return true
		}
	}
	return false
}

// HasUnreadReplica reports whether the inputs have one replica of a partition, and there may be others, in sync or not.
func HasUnreadReplica(p *Partition) bool {
	last := lists.LastOrNil(p.Changes)
	isAssignedElsewhere := last != nil && slices.ContainsFunc(last.Replicas, p.Cluster.IsAbsent)
	return len(p.Live()) == 1 && (isAssignedElsewhere || HasUnreadPeer(p))
}
