package zkstate

import (
	"cmp"
	"slices"

	"kafsck/broker"
	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/format/zookeeper"
	"kafsck/internal/lists"
)

// Numbering says how to print the offsets of a state that was read from ZooKeeper. Those offsets
// are zxids.
var Numbering = clusterstate.Numbering{Unit: "zxid", Hex: true}

// Cluster is what ZooKeeper holds about one Kafka cluster.
type Cluster struct {
	Server *Server
	Chroot string
	State  *clusterstate.State

	ID        string // "" before Kafka 0.10.1
	IDCreated Moment
	// PendingDeletes are the topics that are still marked in /admin/delete_topics. Once the controller
	// has taken a partition of such a topic offline, State counts the topic as removed.
	PendingDeletes map[string]Moment
	// KRaftInCharge is set if a KRaft controller took over during a migration, and no broker has become
	// the controller since.
	KRaftInCharge bool
	// Migration is the content of /migration.
	Migration Migration
	// Oldest and Newest are the oldest and the newest Kafka release that the cluster may run,
	// judging by the format of its nodes.
	Oldest, Newest broker.Version
	// Invalid lists the nodes whose newest data Kafka could not parse, by path. They are ignored.
	Invalid []InvalidNode
}

// Migration is how far a KRaft controller has got with the cluster. It is zero if the node does not exist.
type Migration struct {
	Moment
	Offset int64 `json:"kraft_metadata_offset"`
}

// Copied reports whether a controller takes the copy of ZooKeeper's metadata for finished
// (ZkMigrationLeadershipState.initialZkMigrationComplete).
func (m Migration) Copied() bool { return m.Offset > 0 }

// Moment is the zxid and the time of a transaction.
type Moment struct{ Zxid, TimeMs int64 }

// InvalidNode is a node that is intact in ZooKeeper's files but makes no sense to Kafka.
type InvalidNode struct {
	Path string
	Zxid int64
}

// lastZooKeeperRelease is the last release of Kafka that can run with ZooKeeper.
var lastZooKeeperRelease = broker.Version{Major: 3, Minor: 9}

const (
	// defaultSessionMs is the default of zookeeper.session.timeout.ms since Kafka 2.5.
	defaultSessionMs = 18_000
	// tickMs is a usual tickTime. ZooKeeper expires a session up to one tick late.
	tickMs = 3_000
)

// Read replays the history of the cluster under a chroot. The error is a *zookeeper.ReadError.
func (s *Server) Read(chroot string) (*Cluster, error) {
	r := newReplayer(s, chroot)
	if err := s.Replay(r); err != nil {
		return nil, err
	}
	state := r.State
	state.EndOffset, state.EndTimeMs, state.SessionTimeoutMs = s.End+1, s.EndTimeMs, cmp.Or(r.sessionMs, defaultSessionMs)+tickMs
	if zxid := s.SnapshotZxid(); zxid > 0 {
		state.SnapshotEnd = zxid + 1
	}
	for _, gap := range s.Gaps {
		state.Gaps = append(state.Gaps, kraft.Gap(gap))
	}
	if r.oldController {
		r.Newest = broker.Version{Major: 3, Minor: 3}
		if r.oldRegistration && r.Oldest.Before(2, 7) {
			r.Newest = broker.Version{Major: 2, Minor: 6}
		}
	}
	r.finishTopics()
	lists.SortStableBy(state.Configs, func(a kraft.ConfigChange) int64 { return a.Offset })
	for path, zxid := range r.invalid {
		r.Invalid = append(r.Invalid, InvalidNode{path, zxid})
	}
	lists.SortBy(r.Invalid, func(a InvalidNode) string { return a.Path })
	return r.Cluster, nil
}

// inGap reports whether the logs lack a transaction.
func inGap(s *zookeeper.Store, zxid int64) bool {
	return zxid > s.End || slices.ContainsFunc(s.Gaps, func(g zookeeper.Gap) bool { return g.From <= zxid && zxid < g.To })
}
