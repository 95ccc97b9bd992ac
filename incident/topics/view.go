package topics

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strings"

	"kafsck/broker/groupreset"
	"kafsck/format/internaltopic"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// GroupPosition is a group's position in a partition, and what it finds there.
type GroupPosition struct {
	Commit
	Meeting Meeting
	// Expired is set if the commit has its own expiry time, and that is before the newest record of __consumer_offsets.
	// The broker drops such a commit at its next check.
	Expired bool
	// Movements says how the position has moved other than by reading. It needs GroupQuery.Follows.
	Movements Movements
}

// Reset is the offset to which the position should be moved: back, so that nothing is skipped, up to the log start, or past a
// damaged batch at which the group stands and which no copy has intact.
func (p *GroupPosition) Reset() (offset int64, ok bool) {
	switch m := &p.Meeting; {
	case p.Deleted || p.Pending:
	case m.OutputLost && (m.Skip == NoSkip || m.OutputLostFrom < m.SkipFrom):
		return min(max(m.OutputLostFrom, m.LogStart), p.Offset), true
	case m.Skip != NoSkip:
		return min(max(m.SkipFrom, m.LogStart), p.Offset), true
	case m.Overtaken:
		return m.LogStart, true
	case m.Stop.Cause == StopDamage && m.Stop.IntactOn.Name == "" && !m.Stop.MoreReplicas && m.Stop.From <= p.Offset:
		return m.Stop.To, true
	}
	return 0, false
}

// GroupView is one group with its positions.
type GroupView struct {
	Cluster *model.Cluster
	Group   string      // not escaped
	State   *GroupState // nil: the log holds only committed offsets of it
	// Partition is the group's partition of __consumer_offsets. InternalTopic says which copy of it was read.
	Partition int32
	// Pipeline is set if the group commits inside transactions.
	Pipeline *groupreset.Pipeline

	list                       *viewList
	from, to                   uint32 // its positions in list
	pendingFrom, pendingBehind uint32
	// others are those of Groups.otherPositions.
	others []*GroupPosition
}

// viewList holds the positions of all views, in little memory.
type viewList struct {
	groups *Groups
	store  *commitStore
	others map[nameAndNumber][]*GroupPosition
	placed []placedRow // in the order of the groups, with each group's pending commits last
	// meetings holds each distinct result once. The first is the result for a log that is not among the inputs. A Lag
	// other than -1 is computed from the position.
	meetings  []Meeting
	meetingOf map[Meeting]uint32
	byLog     map[nameAndNumber][]uint32 // made when first asked for
	unstable  map[uint32]Stop            // by key; see findUnstable
}

// placedRow is a row with the index of its result in meetings.
type placedRow struct {
	row          *commitRow
	meeting      uint32
	met, pending bool
}

func (l *viewList) position(i uint32) GroupPosition {
	x := &l.placed[i]
	p := GroupPosition{Commit: l.store.commit(x.row), Meeting: l.meetings[x.meeting]}
	p.Pending = p.Pending || x.pending
	if p.Meeting.Lag >= 0 {
		p.Meeting.Lag = p.Meeting.LogEnd - p.Offset
	}
	if moved, found := l.groups.movements[x.row.key]; found && !p.Pending && !p.Deleted {
		p.Movements = moved
	}
	p.Expired = !p.Deleted && p.ExpireMs >= 0 && p.ExpireMs < l.groups.newestMs(x.row)
	return p
}

func (l *viewList) meet(x *placedRow, m Meeting) {
	if m.Lag >= 0 {
		m.Lag = 0
	}
	x.meeting = intern(m, l.meetingOf, &l.meetings)
}

func (l *viewList) each(from, to uint32) iter.Seq[GroupPosition] {
	return func(yield func(GroupPosition) bool) {
		for i := from; i < to; i++ {
			if !yield(l.position(i)) {
				return
			}
		}
	}
}

// Positions by topic and partition, deleted ones among them.
func (v *GroupView) Positions() iter.Seq[GroupPosition] {
	return func(yield func(GroupPosition) bool) {
		for p := range v.list.each(v.from, v.to) {
			if !yield(p) {
				return
			}
		}
		for _, p := range v.others {
			if !yield(*p) {
				return
			}
		}
	}
}

// Pending are commits in transactions without a marker, by topic and partition.
func (v *GroupView) Pending() iter.Seq[GroupPosition] {
	return v.list.each(v.pendingFrom, v.pendingBehind)
}

// Len counts the positions, deleted ones too, and the pending commits.
func (v *GroupView) Len() (positions, pending int) {
	return int(v.to-v.from) + len(v.others), int(v.pendingBehind - v.pendingFrom)
}

// Count counts the positions, other than deleted ones, for which is returns true.
func (v *GroupView) Count(is func(m *Meeting) bool) int {
	n := 0
	for i := v.from; i < v.to; i++ {
		if x := &v.list.placed[i]; !x.row.deleted && is(&v.list.meetings[x.meeting]) {
			n++
		}
	}
	for _, p := range v.others {
		if is(&p.Meeting) {
			n++
		}
	}
	return n
}

// Harmed counts the positions at which the group is reset or misses records.
func (v *GroupView) Harmed() int { return v.Count((*Meeting).Harmful) }

// ReadLost counts the positions at which the group has resumed after reading records that were lost.
func (v *GroupView) ReadLost() int { return v.Count((*Meeting).ReadLost) }

// Live counts positions that are not deleted.
func (v *GroupView) Live() int { return v.Count(func(*Meeting) bool { return true }) }

// Absent counts positions into partitions of which no copy is among the inputs.
func (v *GroupView) Absent() int { return v.Count(func(m *Meeting) bool { return m.Absent }) }

// Ahead counts the positions that were committed after their log was copied from a running broker.
func (v *GroupView) Ahead() int {
	return v.Count(func(m *Meeting) bool { return m.Kind == InLog && m.Lag < 0 })
}

// Finds counts positions by what they find.
func (v *GroupView) Finds(kind MeetingKind) int {
	return v.Count(func(m *Meeting) bool { return m.Kind == kind })
}

// GroupFilter says which groups and positions are wanted; a nil function takes all.
type GroupFilter struct {
	Group     func(group string) bool
	Partition func(topic string, partition int32) bool
	// OffsetsPartition, if not below 0, takes only groups that live in this partition of
	// __consumer_offsets.
	OffsetsPartition int32
}

// GroupViews is a list of groups; Meet fills in what they find.
type GroupViews []*GroupView

// Views lists groups with their positions as of AsOf, by cluster and name. With a filter on
// partitions, groups without a position left are not among them.
func (g *Groups) Views(f GroupFilter) GroupViews {
	s := g.store
	l := &viewList{groups: g, store: s, others: map[nameAndNumber][]*GroupPosition{}, meetingOf: map[Meeting]uint32{}, unstable: map[uint32]Stop{}}
	intern((&Commit{}).Meet(nil), l.meetingOf, &l.meetings)
	wanted := func(group string, partition int32) bool {
		return (f.Group == nil || f.Group(group)) && (f.OffsetsPartition < 0 || partition == f.OffsetsPartition)
	}
	wants := func(r *commitRow) bool {
		k := &s.keys[r.key]
		return (f.Partition == nil || f.Partition(s.text(k.topic), k.partition)) && wanted(s.text(k.group), s.files[r.file].partition)
	}
	view := func(r *commitRow) GroupView {
		k := &s.keys[r.key]
		return GroupView{Cluster: s.clusters[k.cluster], Group: s.text(k.group), Partition: s.files[r.file].partition, list: l}
	}
	groups := l.place(s, wants)
	l.meetCoordinators()
	views := make([]GroupView, 0, groups)
	out := make(GroupViews, 0, groups)
	positions := uint32(len(l.placed))
	for from := uint32(0); from < positions; {
		to := from + 1
		for to < positions && s.sameGroup(l.placed[from].row, l.placed[to].row) {
			to++
		}
		v := view(l.placed[from].row)
		v.from, v.to = from, to
		views = append(views, v)
		out = append(out, lists.LastOrNil(views))
		from = to
	}
	more := map[groupID]*GroupView{} // that have no position
	find := func(v GroupView) *GroupView {
		if i, ok := slices.BinarySearchFunc(views, &v, func(a GroupView, b *GroupView) int { return s.compareViews(&a, b) }); ok {
			return &views[i]
		}
		id := groupID{v.Cluster, v.Group}
		if more[id] == nil {
			more[id] = &v
			out = append(out, &v)
		}
		return more[id]
	}
	for _, st := range g.States {
		if wanted(st.Group, st.Partition) {
			if v := find(GroupView{Cluster: st.Cluster, Group: st.Group, Partition: st.Partition, list: l}); v.State == nil {
				v.State, v.Partition = st, st.Partition
			}
		}
	}
	for r := range lists.Pointers(s.pending) {
		if wants(r) {
			v, at := find(view(r)), uint32(len(l.placed))
			if v.pendingFrom == v.pendingBehind {
				v.pendingFrom = at
			}
			l.placed = append(l.placed, placedRow{row: r, pending: true})
			v.pendingBehind = at + 1
		}
	}
	for _, c := range g.sortedOthers() {
		if f.Partition != nil && !f.Partition(c.Topic, c.Partition) {
			continue
		}
		home := c.OffsetsPartition
		if c.Share {
			home = g.coordinatorOf(&c)
		}
		if wanted(c.Group, home) {
			v, p, log := find(GroupView{Cluster: c.Cluster, Group: c.Group, Partition: home, list: l}), &GroupPosition{Commit: c, Meeting: c.Meet(nil)}, nameAndNumber{c.Topic, c.Partition}
			v.others = append(v.others, p)
			l.others[log] = append(l.others[log], p)
		}
	}
	if f.Partition != nil {
		out = slices.DeleteFunc(out, func(v *GroupView) bool {
			positions, pending := v.Len()
			return positions+pending == 0
		})
	}
	if len(more) > 0 {
		slices.SortStableFunc(out, s.compareViews)
	}
	return out
}

// sortedOthers lists otherPositions by topic and partition.
func (g *Groups) sortedOthers() []Commit {
	all := slices.Concat(slices.Collect(maps.Values(g.otherPositions()))...)
	slices.SortFunc(all, func(a, b Commit) int {
		return cmp.Or(strings.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition), strings.Compare(a.Group, b.Group), byAge(a, b))
	})
	return all
}

// coordinatorOf is the partition of __consumer_offsets that has the members of a share group.
func (g *Groups) coordinatorOf(c *Commit) int32 {
	if state, found := lists.Find(g.States, func(s *GroupState) bool { return s.Cluster == c.Cluster && s.Group == c.Group }); found {
		return state.Partition
	}
	return internaltopic.PartitionFor(c.Group, cmp.Or(g.Total(c.Cluster), defaultOffsetsPartitions))
}

// groupID is a group of a cluster.
type groupID struct {
	cluster *model.Cluster
	group   string
}

// place stores the wanted positions, and counts their groups.
func (l *viewList) place(s *commitStore, wants func(*commitRow) bool) (groups int) {
	n := 0
	for _, r := range s.positions {
		if wants(r) {
			n++
		}
	}
	l.placed = make([]placedRow, 0, n)
	for _, r := range s.positions {
		if !wants(r) {
			continue
		}
		if last := lists.LastOrNil(l.placed); last == nil || !s.sameGroup(last.row, r) {
			groups++
		}
		l.placed = append(l.placed, placedRow{row: r})
	}
	return groups
}

func (s *commitStore) sameGroup(a, b *commitRow) bool {
	x, y := &s.keys[a.key], &s.keys[b.key]
	return x.cluster == y.cluster && x.group == y.group
}

// compareViews is the order of commitStore.compare. Clusters without a commit come last.
func (s *commitStore) compareViews(a, b *GroupView) int {
	if a.Cluster != b.Cluster {
		at := func(v *GroupView) int { return slices.Index(append(slices.Clip(s.clusters), v.Cluster), v.Cluster) }
		if c := cmp.Or(strings.Compare(a.Cluster.ID, b.Cluster.ID), cmp.Compare(at(a), at(b))); c != 0 {
			return c
		}
	}
	return strings.Compare(a.Group, b.Group)
}

// newestMs is the newest timestamp in the authoritative copy of r's partition.
func (g *Groups) newestMs(r *commitRow) int64 {
	cl, n := g.store.clusters[g.store.keys[r.key].cluster], g.store.files[r.file].partition
	for _, p := range g.Partitions {
		if p.Cluster == cl && p.Number == n && p.From != nil {
			return p.From.NewestMs
		}
	}
	return -1
}

// logs are the positions by the partition that they lie in.
func (vs GroupViews) logs() map[nameAndNumber][]uint32 {
	if len(vs) == 0 {
		return nil
	}
	l := vs[0].list
	if l.byLog == nil {
		l.byLog = map[nameAndNumber][]uint32{}
		for i := range l.placed {
			lists.AppendAt(l.byLog, l.store.log(l.placed[i].row), uint32(i))
		}
	}
	return l.byLog
}

// Wants reports whether some position lies in the partition.
func (vs GroupViews) Wants() func(topic string, partition int32) bool {
	logs := vs.logs()
	return func(topic string, partition int32) bool {
		log := nameAndNumber{topic, partition}
		return len(vs) > 0 && len(logs[log])+len(vs[0].list.others[log]) > 0
	}
}

// Meet compares the positions in p with its log, and with its losses if those were searched for.
func (vs GroupViews) Meet(p *model.Partition) {
	if len(vs) == 0 {
		return
	}
	l, log := vs[0].list, nameAndNumber{p.Topic, p.Number}
	if p.Topic == internaltopic.ConsumerOffsets.String() {
		l.findUnstable(p)
	}
	readers, obstacles := l.groups.ReadersOf(p, nil, p.AllLosses()), obstaclesIn(p)
	var commits []Commit
	if len(obstacles.entries) > 0 {
		commits = l.groups.CommitsOf(p)
	}
	meet := func(c *Commit) Meeting {
		m := readers.Meet(c)
		obstacles.add(&m, c)
		obstacles.addIndexSkip(&m, c, commits)
		m.Known = p.OnlyKnownLosses()
		return m
	}
	for _, i := range vs.logs()[log] {
		x := &l.placed[i]
		if x.row.deleted || l.store.clusters[l.store.keys[x.row.key].cluster] != p.Cluster {
			continue
		}
		if c := l.store.commit(x.row); !x.met || c.BelongsTo(p) {
			c.Pending = c.Pending || x.pending
			l.meet(x, l.withCoordinator(x, meet(&c)))
			x.met = true
			if c.BelongsTo(p) {
				readers.placeMovements(c.Group, l.groups.movements[x.row.key].List)
			}
		}
	}
	for _, x := range l.others[log] {
		if x.Cluster == p.Cluster && (x.Meeting.Absent || x.BelongsTo(p)) {
			x.Meeting = meet(&x.Commit)
			if offset, ok := x.Reset(); ok {
				x.Meeting.ResetMs = timeBefore(p, x.Meeting.Broker, offset)
			}
		}
	}
}

// timeBefore is a timestamp that a broker's log first reaches before an offset; 0 if none is known.
func timeBefore(p *model.Partition, broker model.BrokerRef, offset int64) (ms int64) {
	for _, c := range p.ReadableLive() {
		if c.Broker != broker {
			continue
		}
		for b, err := range c.Log.Blocks(max(offset-1, 0), offset) {
			if err == nil && b.Whole() {
				ms = max(b.MaxTimestamp, 0)
			}
		}
		c.Log.Release()
	}
	return ms
}
