package reader

import (
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica"
)

// A broker creates an empty log for a replica whose directory is gone. If it then leads, the others empty theirs. So such a
// replica is judged as an empty one, if the checkpoints show that it was on a disk among the inputs.

// missingReplicas returns those empty logs of the stopped brokers, by the names of their partitions.
func missingReplicas(cl *model.Cluster) map[string][]model.ReplicaDir {
	byName := map[string][]model.ReplicaDir{}
	for _, b := range cl.Brokers {
		isInPart := slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool { return d.Partial || d.Bare || d.Incomplete })
		mayBeRunning := cl.Disks[b].Window.Hot() || slices.ContainsFunc(b.Dirs, (*logdir.LogDir).InUse)
		if !b.IDKnown || isInPart || mayBeRunning {
			continue
		}
		for _, d := range b.Dirs {
			for _, m := range logdir.MissingDirs(d) {
				isListed := slices.ContainsFunc(byName[m.Name], func(x model.ReplicaDir) bool { return x.Broker == b })
				if !isListed {
					lists.AppendAt(byName, m.Name, model.ReplicaDir{Broker: b, Dir: d.EmptyPartition(m)})
				}
			}
		}
	}
	return byName
}

// dropHarmlessMissing leaves out the empty logs that will not lead, or that nothing shows to be replicas any more.
func dropHarmlessMissing(p *model.Partition) {
	existing := lists.Filter(p.Copies, func(c *model.Copy) bool { return c.State == replica.Live && c.Readable() && !c.IsMissing() })
	p.Copies = slices.DeleteFunc(p.Copies, func(c *model.Copy) bool { return c.IsMissing() && !mayEmptyOthers(p, c, existing) })
}

func mayEmptyOthers(p *model.Partition, c *model.Copy, existing []*model.Copy) bool {
	hasRecords := slices.ContainsFunc(existing, func(other *model.Copy) bool { return !other.Log.Empty() })
	if !hasRecords || c.Log.HighWatermark == nil {
		return false
	}
	if p.Cluster.State == nil { // a broker keeps the line of a replica that it has given up for a few seconds
		return !slices.ContainsFunc(existing, func(other *model.Copy) bool { return other.Log.LogEndOffset >= *c.Log.HighWatermark })
	}
	last := p.Metadata.Last()
	if last == nil || isOnOtherDisk(last, c) {
		return false
	}
	mayBeElected := last.Leader < 0 && c.Broker.In(model.StillAssigned(slices.Concat(last.ISR, last.ELR, last.LastKnownELR), last.Replicas))
	return mayBeElected || (c.Broker.Is(last.Leader) && len(last.ISR) == 1)
}

// isOnOtherDisk reports whether the metadata assign a replica to another disk than the one with its lines.
func isOnOtherDisk(last *kraft.Change, c *model.Copy) bool {
	at := slices.Index(last.Replicas, c.Broker.ID)
	meta := c.Log.Partition.LogDir.Meta
	if at < 0 || at >= len(last.Directories) || meta == nil {
		return false
	}
	assigned := last.Directories[at]
	return !assigned.IsReservedDirectory() && meta.DirectoryID != "" && assigned.String() != meta.DirectoryID
}
