package page

import (
	"slices"

	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/runbook"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/words"
)

// MetadataScope says what the inputs lack of the cluster metadata.
type MetadataScope struct {
	// ZooKeeper is set if every cluster without metadata uses ZooKeeper.
	ZooKeeper bool
	// FromZooKeeper is set if the state of a cluster was read from ZooKeeper.
	FromZooKeeper bool
	// Unusable is set if ZooKeeper's data is among the inputs, but has another cluster id.
	Unusable bool
	// SnapshotOnly is set if a cluster has snapshots of its metadata log, but no segment with a record.
	SnapshotOnly bool
	// Absent is set if stopped KRaft nodes are among the inputs, and none has a metadata log.
	Absent bool
	// Complete is set if a cluster without any metadata has a broker whose entire log directories are there.
	Complete bool
	// Rebuildable is set if a cluster without any metadata has several brokers whose entire log directories are there.
	Rebuildable bool
	Refetching  []incident.BrokerRef
}

func metadataScopeOf(clusters []*incident.Cluster) (m MetadataScope) {
	lack := runbook.MetadataOf(clusters)
	m.ZooKeeper, m.Unusable, m.Absent, m.Complete, m.Rebuildable = lack.ZooKeeper, lack.Unusable, lack.Absent, lack.Complete, lack.Rebuildable
	for _, cl := range clusters {
		m.Refetching = verdict.Union(m.Refetching, cl.Refetching...)
		m.FromZooKeeper = m.FromZooKeeper || cl.StateFromZooKeeper()
		for _, c := range cl.MetadataCopies {
			m.SnapshotOnly = m.SnapshotOnly || cl.State == nil && c.Log.EndOffset > 0
		}
	}
	return m
}

// UsesZooKeeper reports whether advice should be that for a cluster with ZooKeeper.
func (m MetadataScope) UsesZooKeeper() bool { return m.ZooKeeper || m.FromZooKeeper }

// Lack is the first half of a sentence on why the current leaders are not known.
func (m MetadataScope) Lack() string {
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

// Condition is something that the inputs cannot show, but that must be true for an OK verdict to be
// correct.
type Condition struct {
	Name string // stable, for JSON
	Text string // follows "only if"
}

// Conditions returns the conditions of an OK.
func Conditions(s *Scope) []Condition {
	return slices.DeleteFunc([]Condition{
		{"metadata-exist-elsewhere", words.If(s.Metadata.Absent, "the controllers still have their __cluster_metadata-0.", "")},
		{"controllers-have-metadata", narrate.Refetching(s.Metadata.Refetching)},
		{"other-directories-intact", s.DirsCondition},
		{"no-later-election", LaterElection(s)},
	}, func(c Condition) bool { return c.Text == "" })
}
