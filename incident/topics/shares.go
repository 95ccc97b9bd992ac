package topics

import (
	"context"
	"slices"
	"sync"

	"kafsck/format/internaltopic"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
)

// shareKey is a share group in one partition.
type shareKey struct {
	cluster   *model.Cluster
	group     string
	topic     wire.UUID
	partition int32
}

// readShares reads __share_group_state, and turns each state of a share group into a Commit.
func (g *Groups) readShares(ctx context.Context, t *Source, names map[wire.UUID]string) {
	var mu sync.Mutex
	g.shares = map[nameAndNumber][]Commit{}
	keep := func(c Commit) {
		if c.Topic = names[c.TopicID]; c.Topic == "" {
			c.Topic = c.TopicID.String()
		}
		mu.Lock()
		defer mu.Unlock()
		log := nameAndNumber{c.Topic, c.Partition}
		lists.AppendAt(g.shares, log, c)
	}
	r := internalReader{Source: t, topic: internaltopic.ShareGroupState, duringPass: true, begin: func(read copyToRead) collector {
		return &shareCollector{asOf: g.AsOf, copyToRead: read, keep: keep, states: map[shareKey]*shareFold{}}
	}}
	g.Shares = r.read(ctx)
	for _, list := range g.shares {
		slices.SortStableFunc(list, byAge)
	}
}

// shareCollector replays the records of one copy as the share coordinator does.
type shareCollector struct {
	asOf AsOf
	copyToRead
	keep   func(Commit)
	states map[shareKey]*shareFold
}

// shareFold is the history of one share group in one partition.
type shareFold struct {
	// commits has the first and the last state of each run in which the group moved forwards under one leader.
	commits    []Commit
	stateEpoch int32
	// reset is set from a reset of the group until the next change of leader. All that time Kafka writes leader
	// epoch 0, whatever the partition's epoch is.
	reset bool
}

func (c *shareCollector) record(r *internalRecord) {
	s, ok := r.ShareState()
	if !ok || c.asOf.Bounded || !c.asOf.includes(r.offset, r.timeMs) {
		return
	}
	key := shareKey{c.p.Cluster, s.Group, s.TopicID, s.Partition}
	if c.states[key] == nil {
		c.states[key] = &shareFold{}
	}
	next := Commit{Cluster: key.cluster, Group: s.Group, TopicID: s.TopicID, Partition: s.Partition, Share: true,
		Offset: s.StartOffset, LeaderEpoch: s.LeaderEpoch, CommitMs: r.timeMs, ExpireMs: -1, Deleted: s.Deleted, ProducerID: -1, MarkerOffset: -1,
		Broker: c.ic.Broker, State: c.ic.State, File: r.file.Path, OffsetsPartition: c.p.Number, RecordOffset: r.offset, RecordEpoch: r.epoch, AtMs: r.timeMs, Rules: c.from}
	c.states[key].replay(&s, next, s.Snapshot && key.electedBefore(s.CreateMs))
}

// replay completes next with the record and the state before it. late says that the state was created after the
// partition had left leader epoch 0.
func (f *shareFold) replay(s *internaltopic.ShareState, next Commit, late bool) {
	seen := len(f.commits) > 0
	if s.Snapshot {
		f.reset = f.reset || late || seen && s.StateEpoch > f.stateEpoch
		f.stateEpoch = s.StateEpoch
	} else if seen {
		next.inherit(lists.LastOrNil(f.commits))
	}
	if f.reset = f.reset && s.LeaderEpoch <= 0; f.reset {
		next.LeaderEpoch = -1
	}
	next.completed = max(s.CompleteCount, 0) // An update has the total too. Kafka before 4.2 neither writes it nor reports a lag.
	for _, b := range s.Batches {
		if b.State != shareAvailable {
			next.DoneTo = max(next.DoneTo, b.Last+1)
		}
	}
	f.add(next)
}

// shareAvailable is the state of records that a share group will be given again.
const shareAvailable = 0

// electedBefore reports whether the partition had left leader epoch 0 at a time.
func (k shareKey) electedBefore(ms int64) bool {
	if k.cluster.State == nil {
		return false
	}
	p := k.cluster.State.Partitions[kraft.PartitionID{Topic: k.topic, Partition: k.partition}]
	return p != nil && slices.ContainsFunc(p.Changes, func(c kraft.Change) bool { return c.LeaderEpoch > 0 && c.TimeMs <= ms })
}

// inherit completes an update, which has only what changed.
func (c *Commit) inherit(before *Commit) {
	if c.Offset < 0 {
		c.Offset = before.Offset
	}
	if c.LeaderEpoch < 0 {
		c.LeaderEpoch = before.LeaderEpoch
	}
	c.DoneTo = before.DoneTo
}

func (f *shareFold) add(c Commit) {
	continues := func(a, b *Commit) bool {
		return a.LeaderEpoch == b.LeaderEpoch && a.RecordEpoch == b.RecordEpoch && a.Offset >= 0 && a.Offset <= b.Offset && a.Reach() <= b.Reach()
	}
	if n := len(f.commits); n >= 2 && continues(&f.commits[n-2], &f.commits[n-1]) && continues(&f.commits[n-1], &c) {
		f.commits = f.commits[:n-1]
	}
	f.commits = append(f.commits, c)
}

func (c *shareCollector) end() {
	for _, f := range c.states {
		for _, commit := range f.commits {
			c.keep(commit)
		}
	}
}
