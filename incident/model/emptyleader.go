package model

import (
	"slices"

	"kafsck/format/kraft"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
	"kafsck/logdir"
)

// A broker creates an empty log for a replica whose directory it lacks. If it then leads, the other replicas empty theirs, also
// while they run.

// HasRecords reports whether a live replica is not empty.
func (p *Partition) HasRecords() bool {
	return slices.ContainsFunc(p.ReadableLive(), func(c *Copy) bool { return !c.Log.Empty() })
}

// LacksDirectory reports whether a broker among the inputs has no replica of a partition that has records.
func (p *Partition) LacksDirectory(id int32) bool {
	isOwn := func(c *Copy) bool { return c.Broker.ID == id && !c.IsMissing() }
	return p.Cluster.Broker(id) != nil && !slices.ContainsFunc(p.Live(), isOwn) && p.HasRecords()
}

// EmptyLeaders returns the brokers among which Kafka chooses the next leader, if each of them would start with an empty log.
// The metadata may still name such a broker as the leader, because only a running controller notices that it has gone down.
func (p *Partition) EmptyLeaders() []int32 {
	last := p.Metadata.Last()
	if last == nil || p.Stale {
		return nil
	}
	eligible := Eligible(last.ISR, last.ELR, last.Replicas)
	if len(eligible) == 0 {
		eligible = StillAssigned(last.LastKnownELR, last.Replicas)
	}
	eligible = lists.Without(eligible, func(id int32) bool { return slices.Contains(p.Cluster.Dead, id) })
	mayHaveLog := func(id int32) bool {
		return !p.LacksDirectory(id) || p.Cluster.mayServeUnseenLogs(p.Cluster.Broker(id))
	}
	if slices.ContainsFunc(eligible, mayHaveLog) {
		return nil
	}
	return eligible
}

// mayServeUnseenLogs reports whether a broker runs, or was copied only in part, so that a missing directory shows no loss.
func (cl *Cluster) mayServeUnseenLogs(b *logdir.Broker) bool {
	return cl.Disks[b].Activity.Runs() || slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool { return d.Partial || d.Bare || d.Incomplete })
}

// HasUnusedDisk reports whether a broker has a formatted log directory on which it has never started. The process that the metadata
// know has then ended, whatever they say. Every start writes the checkpoints, and registers the directory.
func (cl *Cluster) HasUnusedDisk(id int32) bool {
	b := cl.Broker(id)
	if b == nil || slices.Contains(cl.Dead, id) || cl.mayServeUnseenLogs(b) {
		return false
	}
	return slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool {
		hasCheckpoints := d.HighWatermarks != nil || d.RecoveryPoints != nil
		return d.HasMeta() && d.Metadata == nil && !hasCheckpoints && !cl.IsRegistered(id, d)
	})
}

// IsRegistered reports whether a directory is in the current registration of a broker.
func (cl *Cluster) IsRegistered(id int32, d *logdir.LogDir) bool {
	if cl.Metadata == nil || cl.Metadata.Brokers[id] == nil || !d.HasMeta() {
		return false
	}
	last := lists.Last(cl.Metadata.Brokers[id].Events)
	return last.Kind != kraft.Unregistered && slices.ContainsFunc(last.LogDirs, func(u wire.UUID) bool { return u.String() == d.Meta.DirectoryID })
}
