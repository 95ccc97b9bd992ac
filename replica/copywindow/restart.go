package copywindow

import (
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// startedMs returns the time of a start that the copy is known to follow, or 0. A broker that has fetched only older
// records since its start has no later timestamp. But if those records are from a leader epoch that began while it was
// down, only the next process can have fetched them. A node's own metadata log dates its copy better.
func (s sample) startedMs(history *clusterstate.State) int64 {
	if history == nil || s.Metadata != nil || !s.Broker.IDKnown {
		return 0
	}
	b := history.Brokers[s.Broker.ID]
	if b == nil {
		return 0
	}
	newest := int64(-1)
	for _, t := range s.tails {
		newest = max(newest, t.electedAt(history))
	}
	next := slices.IndexFunc(b.Events, func(e kraft.BrokerEvent) bool { return e.Offset > newest })
	if next < 1 || !b.Events[next-1].Fenced || b.Events[next].Kind != kraft.Registered {
		return 0
	}
	return b.Events[next].TimeMs
}

// electedAt returns the metadata offset at which the last leader epoch of a log began, or -1 if that is not known.
func (t *tail) electedAt(history *clusterstate.State) int64 {
	id := kraft.PartitionID{Topic: t.dir.TopicID, Partition: t.dir.Partition}
	if named := history.TopicByName(t.dir.Topic); !t.dir.HasTopicID && len(named) == 1 {
		id.Topic = lists.Last(named).ID
	}
	p := history.Partitions[id]
	if p == nil {
		return -1
	}
	at := slices.IndexFunc(p.Changes, func(c kraft.Change) bool { return c.LeaderEpoch == t.Epoch })
	if at < 0 || p.Changes[at].FromSnapshot || p.Changes[at].Uncertain {
		return -1
	}
	return p.Changes[at].Offset
}

// HasUnrecordedRestart reports whether a node has crashed and runs again, although the metadata still show its earlier process
// as serving. The new one then waits for a quorum. Loading the metadata log leaves a producer snapshot at its end. A roll
// or a shutdown does so too, but just after the last record.
func HasUnrecordedRestart(n Node, history *clusterstate.State) bool {
	isFlushed := slices.ContainsFunc(n.Broker.Dirs, func(d *logdir.LogDir) bool { return d.CleanShutdown })
	if n.Metadata == nil || isFlushed || !SeenRunning(n.Broker) {
		return false
	}
	if down, known := wentDown(n, Window{}, history); !known || down != nil {
		return false
	}
	isFromLoading := func(s *logdir.Segment) bool {
		isAtEnd := s.BaseOffset == n.Metadata.EndOffset && s.Snapshot != nil && s.Log == nil
		return isAtEnd && s.Snapshot.ModTime.UnixMilli() > n.Metadata.EndTimeMs+slack
	}
	return slices.ContainsFunc(n.Broker.Dirs, func(d *logdir.LogDir) bool {
		return d.Metadata != nil && slices.ContainsFunc(d.Metadata.Segments, isFromLoading)
	})
}
