package topics

import (
	"cmp"
	"slices"
	"sort"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
)

// MovementKind says how a position changed other than by reading. The values appear in JSON.
type MovementKind string

// The values of MovementKind.
const (
	WentBack MovementKind = "went-back"
	// Jumped means that the position passed offsets that were deleted while the group had no members.
	Jumped MovementKind = "jumped"
	// MayHaveJumped means that it passed deleted offsets in an unusually large step. A consumer may have fetched them before.
	MayHaveJumped MovementKind = "may-have-jumped"
	// Expired means that the position had expired or was deleted between the two commits, so auto.offset.reset decided where the group went on.
	Expired MovementKind = "expired"
)

// Movement is a change between two consecutive commits of a position.
type Movement struct {
	Kind         MovementKind
	From, To     int64 // the two committed offsets
	FromMs, ToMs int64 // the times of their records, or -1
	// ExpiredMs is the time of the tombstone. It is for Expired.
	ExpiredMs int64
	// DeletedTo is the end of the deleted offsets that the position passed. It is 0 for WentBack and Expired.
	DeletedTo int64
	// Deletion is nil unless a server log reports the deletion.
	Deletion *model.Deletion

	// The following are set once the position has been compared with its log.

	// Lost counts the offsets directly below From whose records the group had read, and the log has lost. It is for WentBack.
	Lost int64
	// Readable counts the offsets directly below To that a jump may have passed too, and that the log still has.
	Readable int64
	// MayBeMarkers is set if the deleted offsets can all have been transaction markers.
	MayBeMarkers bool
}

// Movements are the newest movements of a position of each direction, oldest first.
type Movements struct {
	List []Movement
	// Earlier counts those that List leaves out.
	Earlier int64
}

// keptMovements limits the movements of one direction in a list.
const keptMovements = 5

func (m *Movements) add(x Movement) {
	sameDirection := func(other Movement) bool { return (other.Kind == WentBack) == (x.Kind == WentBack) }
	if len(lists.Filter(m.List, sameDirection)) == keptMovements {
		oldest := slices.IndexFunc(m.List, sameDirection)
		m.List = slices.Delete(m.List, oldest, oldest+1)
		m.Earlier++
	}
	m.List = append(m.List, x)
}

// Has reports whether the list has a movement of a kind.
func (m Movements) Has(kind MovementKind) bool {
	return slices.ContainsFunc(m.List, func(x Movement) bool { return x.Kind == kind })
}

// follower watches the commits of one position while they are read, so that none of them has to be kept.
type follower struct {
	Movements
	group  string
	starts []logStart
	// createdMs is when the newest topic of this name was created, or 0. Deleting a topic deletes its positions too.
	createdMs int64
	// onlyExpiries is set if nobody has asked for the group.
	onlyExpiries bool

	hasPosition bool
	offset, ms  int64
	topicID     wire.UUID
	isExpired   bool // offset is the position before a tombstone
	expiredMs   int64
	largestStep int64 // forwards
}

// follow takes the next commit that has taken effect. joinedMs is when the group last got its first member, or 0.
func (f *follower) follow(r *commitRow, topicID wire.UUID, joinedMs int64) {
	recreated := !topicID.IsZero() && !f.topicID.IsZero() && topicID != f.topicID
	hasPosition := !r.deleted && r.offset >= 0
	m := Movement{From: f.offset, To: r.offset, FromMs: f.ms, ToMs: r.atMs}
	switch {
	case r.deleted:
		if f.hasPosition {
			f.isExpired, f.expiredMs = true, r.atMs
		}
		f.hasPosition = false
		return
	case !hasPosition || recreated:
	case f.isExpired && f.ms >= f.createdMs:
		m.Kind, m.ExpiredMs = Expired, f.expiredMs
		f.add(m)
	case f.hasPosition && !f.onlyExpiries:
		f.compare(m, joinedMs)
	}
	f.hasPosition, f.isExpired = hasPosition, false
	f.offset = r.offset
	f.ms = r.atMs
	if !topicID.IsZero() {
		f.topicID = topicID
	}
}

func (f *follower) compare(m Movement, joinedMs int64) {
	if m.To < m.From {
		m.Kind = WentBack
		f.add(m)
		return
	}
	step := m.To - m.From
	isUnusual := step/2 > f.largestStep
	above := sort.Search(len(f.starts), func(i int) bool { return f.starts[i].offset > m.From })
	for _, s := range f.starts[above:] {
		if s.offset > m.To {
			break
		}
		wasAway := m.FromMs < joinedMs && s.ms <= joinedMs
		switch {
		case wasAway && s.proved:
			m.Kind = Jumped
		case m.Kind == Jumped || s.ms > m.ToMs || !isUnusual:
			continue
		case s.proved || (wasAway && m.FromMs < s.ms):
			m.Kind = MayHaveJumped
		default:
			continue
		}
		m.DeletedTo = s.offset
		m.Deletion = cmp.Or(s.deletion, m.Deletion)
	}
	if m.Kind != "" {
		f.add(m)
	} else {
		f.largestStep = max(f.largestStep, step)
	}
}

// follow passes a commit that has taken effect to the follower of its position. Without a query for its group, a position
// is followed only from its first tombstone on.
func (c *groupCollector) follow(r *commitRow) {
	f, known := c.followers[r.key]
	isUnasked := c.query.Follows == nil && !known
	if (known && f == nil) || (isUnasked && !(r.deleted && c.query.Counts)) {
		return // most commits are of groups that nobody asked for, and need not wait for the lock
	}
	s := c.g.store
	s.mu.Lock()
	defer s.mu.Unlock()
	if !known {
		f = c.newFollower(r.key)
		c.followers[r.key] = f
	}
	if f == nil {
		return
	}
	var joinedMs int64
	if state := c.states[f.group]; state != nil {
		joinedMs = state.joinedMs
	}
	f.follow(r, s.ids[r.id], joinedMs)
}

// newFollower returns nil for a group that the query leaves out. The caller holds the lock of the store.
func (c *groupCollector) newFollower(id uint32) *follower {
	s := c.g.store
	key := s.keys[id]
	topic := s.text(key.topic)
	f := &follower{group: s.text(key.group), onlyExpiries: c.query.Follows == nil}
	switch {
	case f.onlyExpiries:
		if last, found := c.position(id); found {
			f.follow(&last, s.ids[last.id], 0)
		}
	case c.query.Follows(f.group):
		f.starts = c.starts.of(c.p.Cluster, topic, key.partition)
	default:
		return nil
	}
	if state := c.p.Cluster.State; state != nil && len(state.TopicByName(topic)) > 1 {
		f.createdMs = lists.Last(state.TopicByName(topic)).CreatedMs
	}
	return f
}

// fewMarkers is the longest run of offsets that transaction markers are taken to explain.
const fewMarkers = 4

// placeMovements completes the movements of a group's position with what the log shows.
func (r *Readers) placeMovements(group string, list []Movement) {
	live := r.p.ReadableLive()
	if len(live) == 0 {
		return
	}
	leader := cmp.Or(SurvivingLog(r.p), model.Longest(live))
	for m := range lists.Pointers(list) {
		if m.Kind == WentBack {
			m.Lost = r.lostBefore(group, m)
			continue
		}
		if m.Kind == Expired {
			continue
		}
		m.Readable = max(0, m.To-max(m.DeletedTo, leader.Log.LogStartOffset))
		mayHaveMarkers := leader.Log.HasTransactions() || leader.Log.Empty()
		if m.MayBeMarkers = mayHaveMarkers && m.DeletedTo-m.From <= fewMarkers; m.MayBeMarkers {
			m.Kind = MayHaveJumped
		}
	}
}

// lostBefore counts the lost offsets that a group had read before it went back.
func (r *Readers) lostBefore(group string, m *Movement) int64 {
	shared := m.From
	for c := range lists.Pointers(r.history[group]) {
		if c.Offset != m.From || c.AtMs > m.FromMs {
			continue
		}
		if then := r.placed(c); then.Harmful() {
			shared = min(shared, then.From)
		}
	}
	for _, f := range r.Forks {
		if m.FromMs <= f.TimeMs && f.TimeMs <= m.ToMs {
			shared = min(shared, f.Offset)
		}
	}
	return m.From - shared
}

// Unread returns the first offset that a jump may have passed, and that can still be read.
func (m Movements) Unread() (offset int64, ok bool) {
	first, ok := lists.Find(m.List, func(x Movement) bool { return x.Readable > 0 })
	return first.To - first.Readable, ok
}

// keepHistories passes the counts and movements of the authoritative copy to the result. The caller holds both locks.
func (c *groupCollector) keepHistories() {
	s := c.g.store
	for key, n := range c.counts {
		c.g.commitCounts[groupID{c.p.Cluster, s.text(s.keys[key].group)}] += n
	}
	for key, f := range c.followers {
		if f != nil && len(f.List) > 0 {
			c.g.movements[key] = f.Movements
		}
	}
}

// Commits counts the group's records of committed offsets that compaction has left. It needs GroupQuery.Counts.
func (v *GroupView) Commits() int64 { return v.list.groups.commitCounts[groupID{v.Cluster, v.Group}] }

// Moved counts the positions that have a movement of a kind. Only Expired needs no GroupQuery.Follows.
func (v *GroupView) Moved(kind MovementKind) (n int) {
	for _, x := range v.list.placed[v.from:v.to] {
		if !x.row.deleted && v.list.groups.movements[x.row.key].Has(kind) {
			n++
		}
	}
	return n
}

// MayHaveSkippedAtExpiry counts the positions of a group that was asked for which were further after an expiry than before.
func (v *GroupView) MayHaveSkippedAtExpiry() (n int) {
	isAhead := func(m Movement) bool { return m.Kind == Expired && m.To > m.From }
	for _, x := range v.list.placed[v.from:v.to] {
		if v.list.groups.isFollowed && !x.row.deleted && slices.ContainsFunc(v.list.groups.movements[x.row.key].List, isAhead) {
			n++
		}
	}
	return n
}

// CompleteSinceMs returns the time before which compaction has removed records from the group's partition of
// __consumer_offsets, or 0.
func (v *GroupView) CompleteSinceMs() int64 {
	if home := v.list.groups.homeOf(&Commit{Cluster: v.Cluster, OffsetsPartition: v.Partition}); home != nil {
		return home.From.CompleteSinceMs
	}
	return 0
}
