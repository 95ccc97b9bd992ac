package topics

import (
	"context"
	"slices"
	"sync"

	"kafsck/format/internaltopic"
	"kafsck/incident/model"
	"kafsck/internal/wire"
	"kafsck/replica"
)

// Commit is one record of __consumer_offsets that sets or deletes a group's committed offset. Commits in aborted
// transactions are left out.
type Commit struct {
	Cluster      *model.Cluster
	Group, Topic string // not escaped
	// TopicID is the id in the record, or zero if it has none.
	TopicID   wire.UUID
	Partition int32
	// Offset is the next offset that the group will read. It is -1 if Deleted is set.
	Offset int64
	// LeaderEpoch is that of the last record that the group had read; -1 unknown (common).
	LeaderEpoch int32
	Metadata    string
	// CommitMs is the time of the commit by the coordinator's clock, or -1. ExpireMs is when the broker drops the
	// commit, or -1 if offsets.retention.minutes decides that.
	CommitMs, ExpireMs int64
	Deleted            bool

	// Share marks the state of a share group, from __share_group_state. Offset is then its start offset, and
	// LeaderEpoch that of the leader that wrote the state. DoneTo is the end of the highest range that it has
	// acknowledged, which may lie above the start offset.
	Share  bool
	DoneTo int64
	// completed counts the records from the start offset on that a share group has accepted or rejected.
	completed int32

	// Transactional is set if ProducerID sent the commit in a transaction. It then takes effect only at the COMMIT
	// marker, which is at MarkerOffset in the same partition. Pending is set if there is no marker.
	Transactional bool
	Pending       bool
	ProducerID    int64 // -1 if there is none
	MarkerOffset  int64 // -1 if there is none

	// These fields say where the record is. They prefer the authoritative copy.
	Broker           model.BrokerRef
	State            replica.State
	File             string // shown path of the .log
	OffsetsPartition int32  // of __consumer_offsets
	RecordOffset     int64  // in that partition
	RecordEpoch      int32  // leader epoch of its batch there, -1 unknown
	AtMs             int64  // record's timestamp as in RecordRef, -1 none
	// Rules is set if the record is in the authoritative copy, InternalPartition.From. A commit that only other copies
	// have was lost from __consumer_offsets, but still proves what the group had read.
	Rules bool
}

// AsOf is the moment for which positions are wanted. The zero value is the end of the log.
type AsOf struct {
	// TimeMs, if above 0: records with a later timestamp do not count.
	TimeMs int64
	// If Bounded is set, the records of __consumer_offsets at or above Offset do not count.
	Bounded bool
	Offset  int64
}

func (a AsOf) includes(offset, ms int64) bool {
	return (a.TimeMs <= 0 || ms <= a.TimeMs) && (!a.Bounded || offset < a.Offset)
}

// GroupMember is a member of a group.
type GroupMember struct {
	ID, InstanceID, ClientID, ClientHost string
	Topics                               []string // subscribed by name
	Regex                                string   // subscribed by pattern
	Epoch                                int32    // member epoch, or the group's generation; -1 unknown
	// State of a KIP-848 member: 0 stable, 1 unrevoked partitions, 2 unreleased partitions.
	State    int8
	Leader   bool // of a classic group: computes the assignment
	Assigned []internaltopic.AssignedPartitions
}

// GroupState is the state and membership of a group.
type GroupState struct {
	Cluster *model.Cluster
	Group   string // not escaped
	// Kind is "" if the log holds nothing of the group but committed offsets.
	Kind      internaltopic.GroupKind
	Partition int32 // of __consumer_offsets
	// State is Empty, Stable, Assigning, Reconciling or Dead (a tombstone) as the records
	// imply; "" if they imply nothing. Only the coordinator knows which members still live.
	State       string
	Epoch       int32 // generation of a classic group, else the group epoch; -1 unknown
	TargetEpoch int32 // of the target assignment; -1 none
	// ProtocolType ("consumer", "connect", …) and Protocol (the assignor) of a classic group.
	ProtocolType, Protocol string
	StateMs                int64 // when the state began, according to the record; -1 if unknown
	Members                []GroupMember
	At                     RecordRef // the newest record that says so
}

// Groups is all that __consumer_offsets says, of all clusters among the inputs.
type Groups struct {
	InternalTopic
	AsOf AsOf
	// States by cluster and group, as of AsOf.
	States []*GroupState
	// Thinned counts the commits that were dropped to limit memory. Each was followed within ThinnedMs by a commit of
	// the same group, partition and leader epoch with no lower offset. ThinnedMs is 0 if none was dropped.
	Thinned   int64
	ThinnedMs int64

	// Shares is what was read of __share_group_state.
	Shares InternalTopic

	store      *commitStore
	shares     map[nameAndNumber][]Commit // oldest first
	others     map[nameAndNumber][]Commit // see otherPositions
	othersOnce sync.Once
	checking   map[string]bool // see checksEpochs
	checksOnce sync.Once
	totals     map[*model.Cluster]int32 // see findOwners; 0 if unknown
	unloadable map[coordinatorShard]Stop

	commitCounts map[groupID]int64
	movements    map[uint32]Movements // by key
	isFollowed   bool                 // the query has named groups
}

// Cache holds what is read of internal topics, once for each Incident.
type Cache struct {
	mu           sync.Mutex
	groups       *Groups
	transactions *TransactionLog
	remote       *RemoteSegments

	sizesOnce sync.Once
	largest   map[internaltopic.Topic]int64 // see Source.largestReplica
}

// Groups reads __consumer_offsets: every commit in every copy, and the state of every group
// at the end. It reads once; later calls give the same answer.
func (t *Source) Groups(ctx context.Context) *Groups {
	return readOnce(ctx, &t.Cache.mu, &t.Cache.groups, func() *Groups { return t.GroupsAsOf(ctx, AsOf{}) })
}

// readOnce returns the cached result, or reads it. It does not cache the result of an interrupted read, which is
// incomplete.
func readOnce[T any](ctx context.Context, mu *sync.Mutex, known **T, read func() *T) *T {
	mu.Lock()
	defer mu.Unlock()
	if *known != nil {
		return *known
	}
	t := read()
	if ctx.Err() == nil {
		*known = t
	}
	return t
}

// Commits returns the commits of all groups for a partition, from every cluster and copy, in the order of their
// records. A record that several copies have is returned once. Pending and deleted commits are included.
func (g *Groups) Commits(topic string, partition int32) []Commit {
	return g.store.commits(topic, partition)
}

// CommitsOf returns the Commits that belong to p: those of its cluster that do not name another topic id.
func (g *Groups) CommitsOf(p *model.Partition) []Commit {
	return slices.DeleteFunc(g.Commits(p.Topic, p.Number), func(c Commit) bool { return !c.BelongsTo(p) })
}

func (c *Commit) BelongsTo(p *model.Partition) bool {
	return c.Cluster == p.Cluster && mayBeTopic(c.TopicID, p.TopicID)
}

// mayBeTopic reports whether two topic ids are equal, or one of them is unknown.
func mayBeTopic(id wire.UUID, other string) bool {
	return id.IsZero() || other == "" || id.String() == other
}

// Positions returns each group's newest commit for a partition in the authoritative copy, as of AsOf. It leaves out
// deleted positions.
func (g *Groups) Positions(topic string, partition int32) (out []Commit) {
	for _, r := range g.store.positionsOf(topic, partition) {
		if c := g.store.commit(r); !c.Deleted {
			out = append(out, c)
		}
	}
	return out
}
