package topics

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"

	"kafsck/format/internaltopic"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
)

// GroupsAsOf returns the positions and states that __consumer_offsets had at an earlier moment. Every call reads the
// topic again.
func (t *Source) GroupsAsOf(ctx context.Context, asOf AsOf) *Groups {
	return t.readGroups(ctx, GroupQuery{AsOf: asOf}, nil)
}

// GroupQuery asks for more than the positions at the end of the log.
type GroupQuery struct {
	AsOf AsOf
	// Counts asks for the number of each group's commits.
	Counts bool
	// Follows, unless nil, selects the groups whose positions get their Movements.
	Follows func(group string) bool
}

// QueryGroups reads the partitions of __consumer_offsets that Options.OffsetsPartitions selects. If that is all of them,
// up to their ends, Groups shares the result, and must not have been called before.
func (t *Source) QueryGroups(ctx context.Context, q GroupQuery) *Groups {
	only := t.Inputs.Options.OffsetsPartitions
	read := func() *Groups { return t.readGroups(ctx, q, only) }
	if only != nil || q.AsOf != (AsOf{}) {
		return read()
	}
	return readOnce(ctx, &t.Cache.mu, &t.Cache.groups, read)
}

// fewGroupsShare divides the limit on stored commits if only the partitions of some groups are read.
const fewGroupsShare = 8

func (t *Source) readGroups(ctx context.Context, q GroupQuery, only []int32) *Groups {
	g := &Groups{AsOf: q.AsOf, store: newCommitStore(), commitCounts: map[groupID]int64{}, movements: map[uint32]Movements{}, isFollowed: q.Follows != nil}
	if only != nil {
		g.store.limit /= fewGroupsShare
	}
	b := groupsBuilder{g: g, query: q, starts: logStarts{inputs: t.Inputs}, held: map[*InternalPartition]rowList{}}
	r := internalReader{Source: t, topic: internaltopic.ConsumerOffsets, only: only, begin: b.begin, done: b.done, duringPass: true}
	g.InternalTopic = r.read(ctx)
	g.findOwners()
	g.store.settleAll(g.misplaced)
	names := g.topicNames(t.Inputs)
	g.nameAssignedTopics(names)
	g.readShares(ctx, t, names)
	g.Thinned, g.ThinnedMs = g.store.thinned, g.store.thinnedMs
	slices.SortFunc(g.States, func(a, b *GroupState) int {
		return cmp.Or(strings.Compare(a.Cluster.ID, b.Cluster.ID), strings.Compare(a.Group, b.Group), cmp.Compare(a.Partition, b.Partition))
	})
	return g
}

// topicNames maps topic ids to names, because newer groups store only the id. It looks in the metadata, the directories
// and the commits.
func (g *Groups) topicNames(inc *model.Inputs) map[wire.UUID]string {
	names := map[wire.UUID]string{}
	store := g.store
	for _, r := range store.positions {
		names[store.ids[r.id]] = store.text(store.keys[r.key].topic)
	}
	for p := range inc.Case.AllPartitions() {
		if p.HasTopicID && !p.TopicCut {
			names[p.TopicID] = p.Topic
		}
	}
	for _, cl := range inc.Clusters {
		if cl.State != nil {
			for id, t := range cl.State.Topics {
				names[id] = t.Name
			}
		}
	}
	delete(names, wire.UUID{})
	return names
}

func (g *Groups) nameAssignedTopics(names map[wire.UUID]string) {
	for _, s := range g.States {
		for member := range lists.Pointers(s.Members) {
			for a := range lists.Pointers(member.Assigned) {
				if a.Topic == "" {
					a.Topic = names[a.TopicID]
				}
			}
		}
	}
}

// groupsBuilder combines the collectors' results into Groups.
type groupsBuilder struct {
	g      *Groups
	query  GroupQuery
	starts logStarts // guarded by the lock of the store
	mu     sync.Mutex
	// held are the rows of the authoritative copy, by record offset, until its partition's other copies are
	// read.
	held map[*InternalPartition]rowList
}

func (b *groupsBuilder) begin(read copyToRead) collector {
	gc := &groupCollector{groupsBuilder: b, copyToRead: read, open: map[int64]*openCommits{}, last: map[string]*lastCommit{}}
	if read.from {
		gc.positions, gc.apart, gc.states = map[uint32]int{}, map[uint32]commitRow{}, map[string]*groupFold{}
		gc.counts = map[uint32]int64{}
		gc.followers = map[uint32]*follower{}
	}
	return gc
}

// done drops the state that is needed only while the copies of one partition are read.
func (b *groupsBuilder) done(p *InternalPartition) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.held, p)
}

// openCommits are the commits of a producer's open transaction.
type openCommits struct {
	txn  uint32
	rows []commitRow // the commits that would become positions, in file order
}

// notInRows marks a position whose row is stored in the map apart.
const notInRows = -1

// groupCollector receives the records of one copy.
type groupCollector struct {
	*groupsBuilder
	copyToRead
	rows    rowList
	left    int // the number of rows at which they are thinned out again
	open    map[int64]*openCommits
	pending []commitRow
	last    map[string]*lastCommit // by the bytes of the key

	// positions is filled only for the authoritative copy. Each value is an index into rows, or notInRows.
	positions map[uint32]int
	apart     map[uint32]commitRow
	states    map[string]*groupFold
	counts    map[uint32]int64     // by key
	followers map[uint32]*follower // by key; nil for a group that is not followed
}

func (c *groupCollector) record(r *internalRecord) {
	if oc, ok := r.OffsetCommit(); ok {
		row := c.newRow(&oc, r)
		c.remember(&oc, r, row)
		c.commit(row, r)
		return
	}
	if c.from && c.g.AsOf.includes(r.offset, r.timeMs) {
		c.state(r)
	}
}

func (c *groupCollector) awaitsMarker() bool { return len(c.open) > 0 }

func (c *groupCollector) newRow(oc *internaltopic.OffsetCommit, r *internalRecord) commitRow {
	return c.g.store.row(c.p.Cluster, oc, commitFile{c.ic, r.file.Path, c.p.Number})
}

func (c *groupCollector) commit(row commitRow, r *internalRecord) {
	s := c.g.store
	row.recordOffset, row.recordEpoch, row.atMs, row.authoritative = r.offset, r.epoch, r.timeMs, c.from
	counts := c.g.AsOf.includes(r.offset, r.timeMs)
	isCounted := c.query.Counts && c.from && counts
	if isCounted && !row.deleted {
		c.counts[row.key]++
	}
	rows := &c.rows
	if r.transactional {
		o := c.open[r.producerID]
		if o == nil {
			o = &openCommits{txn: s.transaction(r.producerID)}
			c.open[r.producerID] = o
		}
		row.txn = o.txn
		if c.from && counts {
			o.rows = append(o.rows, row)
		}
	} else if c.from && counts {
		c.follow(&row)
		c.unplace(row.key)
		row.position = true
		c.positions[row.key] = rows.n
		if row.deleted {
			c.dropOpen(row.key)
		}
	}
	rows.add(row)
	if rows.n > max(s.limit/2, c.left) {
		c.rows = s.thinRows(c.rows)
		c.left = 2 * rows.n // if nothing could be dropped, trying again soon is useless
		for i := range rows.n {
			if r := rows.at(i); r.position {
				c.positions[r.key] = i
			}
		}
	}
}

// position returns the current position of a key.
func (c *groupCollector) position(key uint32) (commitRow, bool) {
	i, ok := c.positions[key]
	if !ok || i == notInRows {
		return c.apart[key], ok
	}
	return *c.rows.at(i), true
}

// unplace removes the current position of a key.
func (c *groupCollector) unplace(key uint32) {
	if i, ok := c.positions[key]; ok && i == notInRows {
		delete(c.apart, key)
	} else if ok {
		c.rows.at(i).position = false
	}
}

// placeCommitted makes a commit from a transaction the position of its key, unless a later record has replaced it
// (OffsetMetadataManager).
func (c *groupCollector) placeCommitted(row commitRow) {
	if known, ok := c.position(row.key); ok && known.recordOffset > row.recordOffset {
		return
	}
	c.unplace(row.key)
	c.positions[row.key], c.apart[row.key] = notInRows, row
	c.follow(&row)
}

// dropOpen forgets pending commits that a tombstone deletes (OffsetMetadataManager.replay).
func (c *groupCollector) dropOpen(key uint32) {
	for _, o := range c.open {
		o.rows = slices.DeleteFunc(o.rows, func(r commitRow) bool { return r.key == key })
	}
}

func (c *groupCollector) marker(producerID int64, commit bool, offset, timeMs int64) {
	o := c.open[producerID]
	if o == nil {
		return
	}
	delete(c.open, producerID)
	c.g.store.settle(o.txn, commit, offset)
	switch {
	case !c.g.AsOf.includes(offset, timeMs):
		c.pending = append(c.pending, o.rows...) // the requested moment is before the marker
	case commit:
		for _, row := range o.rows {
			c.placeCommitted(row)
		}
	}
}

// end passes the rows to the store: all those of the authoritative copy, and from the other copies those that it lacks.
func (c *groupCollector) end() {
	s := c.g.store
	c.rows = c.rows.without(func(r *commitRow) bool { return r.txn > 0 && s.aborted(r.txn) })
	for _, o := range c.open {
		c.pending = append(c.pending, o.rows...)
	}
	if !c.from {
		c.mu.Lock()
		base := c.held[c.p]
		c.mu.Unlock()
		s.add(c.rows.without(base.contains))
		return
	}
	rows := c.rows.sorted()
	s.add(rows)
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.p.Copies) > 1 {
		c.held[c.p] = rows
	}
	s.mu.Lock()
	s.pending = append(s.pending, c.pending...)
	for _, row := range c.apart {
		s.apart = append(s.apart, row)
	}
	c.keepHistories()
	s.mu.Unlock()
	for _, f := range c.states {
		c.g.States = append(c.g.States, f.finish())
	}
}
