package topics

import (
	"fmt"

	"kafsck/format/internaltopic"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// coordinatorShard identifies a partition of __consumer_offsets.
type coordinatorShard struct {
	cluster   *model.Cluster
	partition int32
}

// findOwners records how many partitions each cluster spreads its groups over, and which of them may not load.
func (g *Groups) findOwners() {
	g.totals, g.unloadable = map[*model.Cluster]int32{}, map[coordinatorShard]Stop{}
	for _, p := range g.Partitions {
		cluster := p.Cluster
		if _, known := g.totals[cluster]; !known {
			g.totals[cluster] = g.Total(cluster)
		}
		if p.Number >= g.totals[cluster] {
			g.totals[cluster] = 0 // the metadata are older than the disks
		}
		if stop, found := loadObstacle(p); found {
			g.unloadable[coordinatorShard{cluster, p.Number}] = stop
		}
	}
}

// loadObstacle finds what the coordinator can fail on when it reads its partition. After a crash, recovery cuts
// damaged batches off first.
func loadObstacle(p *InternalPartition) (stop Stop, found bool) {
	if p.From == nil {
		return stop, false
	}
	if at := p.From.Undecodable; at != nil {
		return Stop{Cause: StopCoordinator, From: *at, To: *at + 1}, true
	}
	if damage := obstaclesIn(p.Story).damage; len(damage) > 0 && p.Story.PendingCrash() == nil {
		return Stop{Cause: StopCoordinator, From: damage[0].From, To: damage[0].To}, true
	}
	return stop, false
}

// ownerOf returns the partition in which the coordinator looks for the group of a row. Without cluster metadata,
// that is taken to be the row's own.
func (g *Groups) ownerOf(r *commitRow) coordinatorShard {
	store := g.store
	key := &store.keys[r.key]
	owner := coordinatorShard{store.clusters[key.cluster], store.files[r.file].partition}
	if total := g.totals[owner.cluster]; total > 0 {
		owner.partition = internaltopic.PartitionFor(store.text(key.group), total)
	}
	return owner
}

// misplaced reports whether a commit was written before the topic got more partitions, and is now in the wrong one.
func (g *Groups) misplaced(r *commitRow) bool {
	return g.ownerOf(r).partition != g.store.files[r.file].partition
}

// withCoordinator corrects what a group finds at its position, if the coordinator will not serve that commit.
func (l *viewList) withCoordinator(x *placedRow, m Meeting) Meeting {
	row := x.row
	g, owner := l.groups, l.groups.ownerOf(row)
	stop, stopped := g.unloadable[owner]
	if !stopped {
		stop, stopped = l.unstable[row.key]
	}
	switch {
	case row.deleted || x.pending || m.Kind == OtherTopic:
	case g.misplaced(row):
		return Meeting{Kind: CommitLost, LogStart: m.LogStart, LogEnd: m.LogEnd, Lag: -1, From: -1, Epoch: -1, Broker: m.Broker, Basis: m.Basis,
			Skip: WillSkip, SkipFrom: row.offset, SkipTo: max(m.LogEnd, row.offset),
			Why: fmt.Sprintf("the commit is in partition %d of __consumer_offsets, but that topic now has %d partitions, so the coordinator looks in partition %d",
				g.store.files[row.file].partition, g.totals[owner.cluster], owner.partition)}
	case stopped:
		m.Stop = stop
	}
	return m
}

// meetCoordinators applies withCoordinator to every position, also to those whose logs are not among the inputs.
func (l *viewList) meetCoordinators() {
	for x := range lists.Pointers(l.placed) {
		if m := l.withCoordinator(x, l.meetings[x.meeting]); m != l.meetings[x.meeting] {
			l.meet(x, m)
		}
	}
}

// findUnstable notes the commits that a hanging transaction in a partition of __consumer_offsets keeps pending.
// The coordinator answers a consumer that asks for such a position with UNSTABLE_OFFSET_COMMIT.
func (l *viewList) findUnstable(p *model.Partition) {
	leader, before := SurvivingLog(p), len(l.unstable)
	for _, f := range p.Findings {
		if leader == nil || !hangsIn(&f, leader) {
			continue
		}
		for r := range lists.Pointers(l.store.pending) {
			if l.groups.ownerOf(r) == (coordinatorShard{p.Cluster, p.Number}) && f.At.From <= r.recordOffset && r.recordOffset < f.At.To {
				l.unstable[r.key] = Stop{Cause: StopPendingCommit, From: f.At.From, To: f.At.To}
			}
		}
	}
	if len(l.unstable) > before {
		l.meetCoordinators()
	}
}
