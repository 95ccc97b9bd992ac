package verdict

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/verdict/closing"
)

// Metadata says which cluster metadata the inputs lack.
type Metadata struct {
	// ZooKeeper is set if every cluster without metadata uses ZooKeeper.
	ZooKeeper bool
	// FromZooKeeper is set if the state of a cluster was read from ZooKeeper.
	FromZooKeeper bool
	// LacksZooKeeperLogs is set if only the snapshots of a cluster's ZooKeeper are among the inputs.
	LacksZooKeeperLogs bool
	// Unusable is set if ZooKeeper's data is among the inputs, but has another cluster id.
	Unusable bool
	// SnapshotOnly is set if a cluster has snapshots of its metadata log, but no segment with a record.
	SnapshotOnly bool
	// Absent is set if stopped KRaft nodes are among the inputs, and none has a metadata log.
	Absent bool
	// Complete is set if a cluster has no metadata, but the inputs have the complete log directories of at least one of
	// its brokers.
	Complete bool
	// Rebuildable is set if a cluster has no metadata, but the inputs have the complete log directories of several of
	// its brokers.
	Rebuildable bool
	// Journal is set if the inputs are Graylog's journal, which never has metadata.
	Journal bool
	// OnlyNode is set if the inputs are the only broker and the only controller of their cluster.
	OnlyNode bool
	// LoneCopy is set if the inputs are partition directories from one place, and nothing shows whose they are.
	LoneCopy bool
	// NamedIn is the log directory around the inputs, if those are only segments of one broker.
	NamedIn string `cbor:",omitempty"`
	// Controllers are the nodes that are no brokers.
	Controllers []model.BrokerRef
	// AbsentControllers are such nodes whose metadata log is not among the inputs.
	AbsentControllers []model.BrokerRef
	// Vacated are the dead brokers that have no new disk, and to which no replica is assigned any more.
	Vacated []int32 `cbor:",omitempty"`
	// OneDisk is that of the only cluster.
	OneDisk OneDisk
	// Quorum is that of the only cluster.
	Quorum model.Quorum
	// EmptyDisks are those of the only cluster.
	EmptyDisks []model.EmptyDisk
	// Refetching are the nodes that must fetch their metadata log from the controllers again.
	Refetching []model.BrokerRef
	// OpenSegments are those of all clusters.
	OpenSegments []OpenSegments `cbor:",omitempty"`

	clusters []*model.Cluster
}

// HasTopic reports whether the metadata show that a topic of that name exists.
func (m *Metadata) HasTopic(name string) bool { return closing.HasTopic(m.clusters, name) }

// MetadataOf returns which metadata the inputs lack for the given clusters.
func MetadataOf(clusters []*model.Cluster) (m Metadata) {
	m.clusters = clusters
	kraft := false
	incomplete := func(b *logdir.Broker) bool {
		return slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool { return d.Partial || d.Bare })
	}
	for _, cl := range clusters {
		m.Refetching = Union(m.Refetching, cl.Refetching...)
		m.OpenSegments = append(m.OpenSegments, openSegmentsOf(cl)...)
		m.FromZooKeeper = m.FromZooKeeper || cl.StateFromZooKeeper()
		m.LacksZooKeeperLogs = m.LacksZooKeeperLogs || cl.ZooKeeperWithoutLogs != "" && cl.UsesZooKeeper()
		for _, b := range cl.Brokers {
			if cl.IsDedicatedController(b) {
				m.Controllers = append(m.Controllers, cl.BrokerRefs[b])
			}
		}
		if cl.State != nil {
			continue
		}
		for _, c := range cl.MetadataCopies {
			m.SnapshotOnly = m.SnapshotOnly || c.Log.EndOffset > 0
		}
		m.ZooKeeper, kraft = m.ZooKeeper || cl.UsesZooKeeper(), kraft || !cl.UsesZooKeeper()
		m.Unusable = m.Unusable || cl.ZooKeeper != nil
		m.Absent = m.Absent || len(cl.MetadataCopies) == 0 && cl.AbsentQuorum != ""
		m.Complete = m.Complete || len(cl.MetadataCopies) == 0 && slices.ContainsFunc(cl.Brokers, func(b *logdir.Broker) bool { return !incomplete(b) })
		m.Rebuildable = m.Rebuildable || len(cl.MetadataCopies) == 0 && cl.ZooKeeper == nil && len(cl.Brokers) > 1 && !slices.ContainsFunc(cl.Brokers, incomplete)
	}
	m.ZooKeeper = m.ZooKeeper && !kraft
	if len(clusters) == 1 {
		m.OneDisk = oneDiskOf(clusters[0])
		m.Quorum = clusters[0].Quorum
		m.EmptyDisks = clusters[0].EmptyDisks
		m.AbsentControllers = absentControllers(clusters[0])
		m.Vacated = vacatedBrokers(clusters[0])
	}
	m.Journal = len(clusters) == 1 && clusters[0].IsGraylogJournal()
	if len(clusters) == 1 && len(clusters[0].Brokers) == 1 {
		b := clusters[0].Brokers[0]
		m.OnlyNode = clusters[0].IsAlone()
		m.LoneCopy = !b.IDKnown && !slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool { return !d.Bare })
		if len(b.Dirs) == 1 && len(b.Dirs[0].Partitions) > 0 {
			m.NamedIn = b.Dirs[0].Partitions[0].NamedIn
		}
	}
	return m
}

func absentControllers(cl *model.Cluster) []model.BrokerRef {
	voters := slices.Concat(cl.Quorum.Voters, cl.Quorum.Removed)
	return BrokerRefs(slices.DeleteFunc(voters, func(id int32) bool {
		node := cl.Broker(id)
		isGiven := node != nil && (node.HasMetadataLog() || node.HasPartitions())
		return cl.State == nil || cl.IsBroker(id) || isGiven
	})...)
}

func vacatedBrokers(cl *model.Cluster) []int32 {
	return lists.Filter(cl.Dead, func(id int32) bool { return cl.IsBroker(id) && cl.Broker(id) == nil && !cl.IsAssigned(id) })
}

// Lack returns the first half of a sentence that explains why the current leaders are unknown.
func (m Metadata) Lack() string {
	switch {
	case m.ZooKeeper && m.Unusable:
		return "The ZooKeeper data among these inputs has another cluster id"
	case m.ZooKeeper:
		return "These inputs lack the cluster metadata (ZooKeeper's version-2 directory)"
	case m.SnapshotOnly:
		return "These inputs have a snapshot of the cluster metadata (see kafsck history) but none of the changes after it"
	}
	return "These inputs lack the cluster metadata (__cluster_metadata-0)"
}
