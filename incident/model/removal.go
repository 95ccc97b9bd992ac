package model

import (
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/logdir"
	"kafsck/replica"
)

// Removal says why records that are still on disk are no longer served by any broker. The values appear in JSON.
type Removal string

// The values of Removal. The first three apply to all records of a partition.
const (
	RemovedWithTopic Removal = "topic-deleted"
	// RemovedOrMoved means that only -delete directories are among the inputs, and that no cluster state says
	// whether other brokers have the partition.
	RemovedOrMoved     Removal = "deleted-or-moved"
	RemovedAsStray     Removal = "stray"
	RemovedByRetention Removal = "retention" // also covers kafka-delete-records.sh, which leaves the same files
)

// Remains describes the records of a partition that Kafka no longer serves but that can still be saved.
type Remains struct {
	Why Removal
	// Records counts the records of the fullest copy. If Estimated is set, it counts their offsets instead,
	// because not all batches were read.
	Records   int64
	Estimated bool
	Brokers   []BrokerRef // the brokers that still have files
	// Queued is set if a broker is going to remove the files. DelayMs is the shortest time that any such broker waits
	// first. DelayAssumed is set if a server.properties that was not given may configure a different delay.
	Queued       bool
	DelayMs      int64
	DelayAssumed bool
	// Pending is set if the brokers have not acted on the deletion yet, and do so when they start.
	Pending bool
	// Missed is set if a broker still has a directory under its live name, because it was down during the deletion.
	Missed bool
	// DeletedMs is when the topic was deleted; 0 if that is not known.
	DeletedMs int64
	// NameTaken is set if another topic has the name now.
	NameTaken bool
	// InBundle is set if the inputs have only a bundle's description of the files.
	InBundle bool
	// Diverged is set if another directory has records that the fullest one lacks. See Branches.
	Diverged bool
}

// Branch is a range of offsets [From, To) in one copy.
type Branch struct {
	Copy     *Copy
	From, To int64
}

// Branches returns the records that a leader change has left only in the other copies, and not in c. Each record is
// returned once.
func Branches(c *Copy, copies []*Copy) (list []Branch) {
	taken := map[int32][]replica.Span{} // by leader epoch
	for _, other := range copies {
		if other.Log.Empty() || !other.Log.DivergesFrom(c.Log) {
			continue
		}
		fork := other.Log.SharedEnd(c.Log)
		for _, r := range other.Log.Lineage {
			for _, s := range spans.Gaps(taken[r.Epoch], max(r.From, fork), r.To) {
				list = append(list, Branch{other, s.From, s.To})
				taken[r.Epoch] = spans.Insert(taken[r.Epoch], s)
			}
		}
	}
	return list
}

// Directories returns the readable copies that are entire directories, as opposed to files set aside in one.
func (p *Partition) Directories() []*Copy {
	return lists.Without(p.Copies, func(c *Copy) bool {
		return !c.Readable() || c.State != replica.Live && c.State != replica.Delete && c.State != replica.Stray && c.State != replica.Future
	})
}

// Earlier describes the records that one directory holds below a given offset.
type Earlier struct {
	Dir *Copy // the directory's own log
	// Deleted has the .deleted segments that precede that log; nil if there are none.
	Deleted *Copy
	From    int64 // the base offset of the first segment
}

// EarlierOf returns the records that the directory of c holds at offsets lower than before.
func (p *Partition) EarlierOf(c *Copy, before int64) Earlier {
	e := Earlier{Dir: c, From: before}
	if len(c.Log.Segments) > 0 {
		e.From = min(before, c.Log.Segments[0].BaseOffset)
	}
	for _, d := range p.Copies {
		if d.State == replica.Deleted && d.Dir == c.Dir && d.Readable() && !d.Log.Empty() && d.Log.Segments[0].BaseOffset < e.From {
			e.Deleted, e.From = d, d.Log.Segments[0].BaseOffset
		}
	}
	return e
}

// Earliest is EarlierOf for the directory that reaches back furthest, since each broker removes segments on its
// own schedule. c wins a tie. A replica that is out of sync is not used, because it may have diverged.
func (p *Partition) Earliest(c *Copy, before int64) Earlier {
	best, last := p.EarlierOf(c, before), p.Metadata.Last()
	for _, other := range p.ReadableLive() {
		inSync := last == nil && other.Log.LatestEpoch() == c.Log.LatestEpoch() || last != nil && slices.Contains(last.ISR, other.Broker.ID)
		if e := p.EarlierOf(other, before); inSync && c.State == replica.Live && e.From < best.From && other.Log.LogEndOffset >= before {
			best = e
		}
	}
	return best
}

// Tiered reports whether the topic keeps old segments in remote storage, so that a local deletion removes no records.
func (p *Partition) Tiered() bool { return p.Config().Get(clusterstate.RemoteStorageEnable).Bool() }

// SegmentBytes returns the configured size of the topic's segments.
func (p *Partition) SegmentBytes() int64 {
	if bytes := p.Config().Get(clusterstate.InternalSegmentBytes).Int(); bytes > 0 {
		return bytes
	}
	return p.Config().Get(clusterstate.SegmentBytes).Int()
}

// Namesakes returns the directories of other topics that have or had the name of this partition.
func (p *Partition) Namesakes() (out []*logdir.Partition) {
	for dir := range p.Cluster.AllPartitions() {
		if dir.Partition == p.Number && dir.Topic == p.Topic && !slices.ContainsFunc(p.Dirs, func(m ReplicaDir) bool { return m.Dir == dir.Listed() }) {
			out = append(out, dir.Listed())
		}
	}
	return out
}

// DeletionPending reports whether a topic is marked for deletion in ZooKeeper.
func (cl *Cluster) DeletionPending(topic string) bool {
	if !cl.StateFromZooKeeper() {
		return false
	}
	_, pending := cl.ZooKeeper.PendingDeletes[topic]
	return pending
}
