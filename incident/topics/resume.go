package topics

import (
	"cmp"
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// Skip says whether a group misses records that the leader's log has, or will have.
type Skip string

const (
	// NoSkip: nothing shows that it does.
	NoSkip Skip = ""
	// WillSkip: its position is after the fork, and nothing makes it go back.
	WillSkip Skip = "will-skip"
	// ClientDecides: its position is after the fork, but has a leader epoch. A client that checks the epoch
	// (KIP-320) goes back by itself.
	ClientDecides Skip = "client-decides"
	// HasSkipped: it has continued from a position after the fork.
	HasSkipped Skip = "has-skipped"
	// MayHaveSkipped: it has continued, and its commits do not show whether it went back to the fork first.
	MayHaveSkipped Skip = "may-have-skipped"
)

// Fork is a place where the leader's log was cut and lost records. New records take their offsets.
type Fork struct {
	Offset int64
	// LostTo is the end of the lost offsets; -1 unknown.
	LostTo int64
	// Epoch is the first leader epoch after the cut, and TimeMs the time of its election; -1 unknown.
	Epoch  int32
	TimeMs int64
}

// Readers judges the positions in one partition, in the light of each group's earlier commits.
type Readers struct {
	// Forks are in the order of their offsets.
	Forks []Fork

	returns  []leaderReturn
	restarts []shortRestart
	g        *Groups
	p        *model.Partition
	leader   *model.Copy
	history  map[string][]Commit // by group, oldest first
}

// ReadersOf prepares to judge positions in p if leader leads and lacks losses. A nil leader means the
// current one.
func (g *Groups) ReadersOf(p *model.Partition, leader *model.Copy, losses []model.Loss) *Readers {
	r := &Readers{g: g, p: p, leader: leader, history: map[string][]Commit{}}
	if l := cmp.Or(leader, SurvivingLog(p)); l != nil {
		r.Forks = forksOf(p, l, losses)
		r.returns = returnsOf(p, l, losses)
		r.restarts = shortRestartsOf(p, l, losses)
	}
	if p.LatestEpoch() <= 0 && len(r.Forks)+len(r.restarts) == 0 && !g.hasLostCommits() {
		return r
	}
	for _, c := range slices.Concat(g.store.commits(p.Topic, p.Number), g.shares[nameAndNumber{p.Topic, p.Number}]) {
		if !c.Pending && c.Offset >= 0 && c.BelongsTo(p) && !RecreatedSince(p, &c) {
			lists.AppendAt(r.history, c.Group, c)
		}
	}
	for _, list := range r.history {
		slices.SortStableFunc(list, byAge)
	}
	return r
}

// byAge orders commits by their place in the internal topic. The epoch comes first, because a lost commit may have a
// higher offset than a later one.
func byAge(a, b Commit) int {
	if a.OffsetsPartition != b.OffsetsPartition || a.Share != b.Share {
		return cmp.Compare(a.AtMs, b.AtMs)
	}
	return cmp.Or(cmp.Compare(a.RecordEpoch, b.RecordEpoch), cmp.Compare(a.RecordOffset, b.RecordOffset))
}

// forksOf picks the losses at which the leader's log was cut, as opposed to holes in it.
func forksOf(p *model.Partition, leader *model.Copy, losses []model.Loss) (out []Fork) {
	positions := map[int64]int{} // in out, by offset
	for l := range lists.Pointers(losses) {
		if l.Committed == commitment.No || l.From == nil || len(l.Epochs) == 0 || l.Cause == model.CauseDamage {
			continue
		}
		last := slices.Max(l.Epochs)
		at := model.StartOrLogEnd(leader, last+1)
		if at > *l.From {
			continue
		}
		k, isListed := positions[at]
		if !isListed {
			positions[at] = len(out)
			k, out = len(out), append(out, Fork{Offset: at, LostTo: -1, Epoch: -1, TimeMs: -1})
		}
		if l.To != nil {
			out[k].LostTo = max(out[k].LostTo, *l.To)
		}
		if e, ms := electionAfter(p, leader, last); e > out[k].Epoch {
			out[k].Epoch, out[k].TimeMs = e, ms
		}
	}
	lists.SortBy(out, func(a Fork) int64 { return a.Offset })
	return out
}

// electionAfter returns the election that abandoned an epoch. Without metadata, the first batch of the next
// epoch in the log stands for it.
func electionAfter(p *model.Partition, leader *model.Copy, e int32) (epoch int32, ms int64) {
	later := kraft.ChangesAfter(p.Changes, e)
	i := slices.IndexFunc(later, func(c kraft.Change) bool { return c.Leader >= 0 && c.Unclean })
	if i < 0 {
		i = slices.IndexFunc(later, func(c kraft.Change) bool { return c.Leader >= 0 })
	}
	if i >= 0 && !later[i].FromSnapshot {
		return later[i].LeaderEpoch, later[i].TimeMs
	}
	for _, r := range leader.Log.Lineage[leader.Log.Epochs().FirstFrom(e):] {
		if started, ok := leader.Log.EpochStarted[r.Epoch]; ok && r.Epoch > e {
			return r.Epoch, started
		}
	}
	return e + 1, -1
}

// PositionsIn returns the positions of all groups in a partition, share groups too, by the groups' names.
func (g *Groups) PositionsIn(p *model.Partition) []Commit {
	all := slices.Concat(g.Positions(p.Topic, p.Number), g.otherPositions()[nameAndNumber{p.Topic, p.Number}])
	all = slices.DeleteFunc(all, func(c Commit) bool { return c.Deleted || !c.BelongsTo(p) })
	lists.SortStableBy(all, func(a Commit) string { return a.Group })
	return all
}

// ShareStates are the states that share groups have had in the partition, in every copy.
func (r *Readers) ShareStates() []Commit {
	return lists.Without(r.g.shares[nameAndNumber{r.p.Topic, r.p.Number}], func(c Commit) bool { return !c.BelongsTo(r.p) })
}

// Meet says what a group finds at its position, and what it skips or reads twice.
func (r *Readers) Meet(now *Commit) Meeting {
	m := r.meetUnder(now)
	if now.Pending || m.Kind == MeetingUnknown || m.Kind == OtherTopic {
		return m
	}
	history := r.history[now.Group]
	at, _ := slices.BinarySearchFunc(history, *now, byAge)
	earlier := history[:at]
	var t trail
	for e := range lists.Pointers(earlier) {
		t.follow(e, r.placed(e))
	}
	read := t.readTo
	if m.Kind == LostEpoch && now.Share && read == now.Reach() {
		m.Kind, m.From = InLog, -1 // the group did nothing on the other branch
	}
	t.follow(now, m)
	skippedNoRecord := t.skip == HasSkipped && r.hasOnlyMarkers(t.skipFrom, t.skipTo)
	if t.skipFrom < t.skipTo && !skippedNoRecord {
		m.Skip, m.SkipFrom, m.SkipTo = t.skip, t.skipFrom, t.skipTo
		m.IsUpToClient = t.isUpToClient
	}
	if m.Kind != LostEpoch {
		read = 0 // a group may well be rewound on purpose
	}
	for c := range lists.Pointers(history) {
		if r.g.AsOf.includes(c.RecordOffset, c.AtMs) && r.g.isLost(c) {
			then := r.placed(c)
			t.noteLostReads(c, then)
			read = max(read, then.sharedEnd(c))
		}
	}
	if !m.Harmful() {
		m.LostFrom, m.LostTo = t.lostFrom, t.lostTo
	} else if m.Kind != LostEpoch && !now.Checked() {
		m.From = min(m.From, t.lostFrom)
	}
	if !now.Rules {
		m.Kind, m.Skip, m.Lag = CommitLost, WillSkip, -1
		m.SkipFrom, m.SkipTo = min(m.sharedEnd(now), now.Offset), max(m.LogEnd, now.Offset)
		if t.skipFrom < t.skipTo {
			m.SkipFrom = min(m.SkipFrom, t.skipFrom)
		}
		return m
	}
	// A share group moves to the log start by itself, and an earlier position has been passed since.
	current := !now.Share && r.g.AsOf == AsOf{}
	m.Overtaken = current && m.Kind == BelowStart && m.Skip == NoSkip
	if read > now.Offset {
		m.AgainTo = read
	}
	commits := func() []Commit { return append(slices.Clip(earlier), *now) }
	for _, f := range r.Forks {
		r.addDoubts(&m, f, commits())
	}
	for _, x := range r.returns {
		r.addDoubtOfReturn(&m, x, commits())
	}
	for _, x := range r.restarts {
		x.addSkip(&m, commits())
	}
	return m
}

// meetUnder is MeetUnder for a group that may have read retries. The leader can have records that it had not replicated
// when it stopped, and which their producer then sent to its successor. A group that read them there has not skipped them.
func (r *Readers) meetUnder(c *Commit) Meeting {
	m := MeetUnder(c, r.p, r.leader)
	switch {
	case m.Harmful() && c.Reach() > m.From && r.isSameUpTo(m.From, &m):
		m.sharedTo = m.From
	case m.Kind == LostEpoch && len(r.Forks) > 0 && r.isSameUpTo(r.Forks[0].Offset, &m):
		if c.Reach() <= r.Forks[0].Offset { // it has read nothing but the retries
			m.Kind = InLog
			m.From = -1
		}
	}
	// A position beyond the log end was never valid in this log, so it does not show that the group read past a fork.
	isUnplaced := m.Kind == BeyondEnd && !c.Checked() && m.From == m.LogEnd
	for _, f := range r.Forks {
		mayBeAmongLost := f.LostTo < 0 || c.Reach() <= f.LostTo
		if isUnplaced && mayBeAmongLost {
			m.sharedTo = min(m.sharedTo, f.Offset)
		}
	}
	return m
}

// isSameUpTo reports whether the history that a group has read has the leader's records up to an offset, although its
// epochs differ earlier. That is so before the first lost record, unless a record was moved or cleaned away.
func (r *Readers) isSameUpTo(offset int64, m *Meeting) bool {
	if len(r.p.Losses) == 0 || r.p.Retried > 0 || m.sharedTo >= offset {
		return false
	}
	l := &r.p.Losses[0]
	isLostFromThere := l.From != nil && *l.From == offset && len(l.Copies) > 0
	return isLostFromThere && !r.mayBeCleaned(m.Epoch, m.sharedTo, offset)
}

// mayBeCleaned reports whether compaction may have removed one of the offsets [from, to) from each copy that has an epoch.
func (r *Readers) mayBeCleaned(epoch int32, from, to int64) bool {
	if !r.p.Compacted() {
		return false
	}
	for c := range r.p.ReadableCopies {
		if c.Log.Epochs().Has(epoch) && hasEveryOffset(c, from, to) {
			return false
		}
	}
	return true
}

func hasEveryOffset(c *model.Copy, from, to int64) bool {
	for b, err := range c.Blocks(from, to) {
		if err != nil || b.Base > from || int64(b.Records) != b.Next()-b.Base {
			return false
		}
		from = b.Next()
	}
	return from >= to
}

// hasOnlyMarkers reports whether the leader has a transaction marker at each of the offsets [from, to). A broker that stops
// can leave such a marker unreplicated, and no consumer gets it.
func (r *Readers) hasOnlyMarkers(from, to int64) bool {
	leader := cmp.Or(r.leader, SurvivingLog(r.p))
	if !leader.Readable() {
		return false
	}
	for b, err := range leader.Blocks(from, to) {
		isMarker := err == nil && b.Whole() && b.Control()
		if !isMarker || b.Base > from {
			return false
		}
		from = b.Next()
	}
	return from >= to
}

// placed finds where an earlier commit lies in the log. Unlike a position, it counts as diverged only if the log has
// since moved on to a later epoch.
func (r *Readers) placed(c *Commit) Meeting {
	m := r.meetUnder(c)
	// Without an epoch in the commit, clocks that differ would look the same.
	unproven := m.ByTime && !model.UncleanAfter(r.p, m.Epoch)
	if m.Harmful() && (m.Epoch < 0 || m.Epoch >= r.p.LatestEpoch() || unproven) {
		m.Kind, m.From = MeetingUnknown, -1
	}
	return m
}

// sharedEnd returns how far a commit proves that its group has read the log that m describes.
func (m *Meeting) sharedEnd(c *Commit) int64 {
	switch {
	case m.Harmful():
		return m.sharedTo
	case m.Kind == MeetingUnknown:
		return 0
	}
	return c.Reach()
}

// trail follows the commits of one group in one partition, oldest first.
type trail struct {
	// readTo is how far the group has read the leader's log without leaving anything out.
	readTo           int64
	skip             Skip
	skipFrom, skipTo int64
	isUpToClient     bool // as in Meeting
	lostFrom, lostTo int64
}

func (t *trail) follow(c *Commit, m Meeting) {
	t.noteLostReads(c, m)
	// A commit in the new log at or below the old position shows that the client has gone back. A later one shows nothing,
	// because librdkafka can load a position without checking its epoch.
	isChecked := c.Checked() && (t.skip == ClientDecides || t.isUpToClient)
	open := t.skipFrom < t.skipTo && !isChecked
	switch {
	case m.Kind == MeetingUnknown:
	case isChecked && !m.Harmful() && c.Reach() > t.skipTo:
		t.skip = MayHaveSkipped
		t.isUpToClient = true
		t.readTo = max(t.readTo, c.Reach())
	case m.Harmful():
		t.isUpToClient = false
		// The group may have read more of this log before it followed another leader.
		from, to := max(m.sharedTo, t.readTo), c.Reach()
		if m.Kind != LostEpoch {
			from = min(from, m.From)
		}
		if t.readTo = max(t.readTo, from); open {
			from = min(from, t.skipFrom)
		}
		t.skip = WillSkip
		// A client that checks goes back to m.From, where the leader says that the commit's epoch ends.
		if c.Checked() && m.Kind != LostEpoch {
			if from < m.From {
				to = m.From
			} else {
				t.skip = ClientDecides
			}
		}
		t.skipFrom, t.skipTo = from, to
	case !open || c.Reach() <= t.skipFrom:
		t.skip, t.skipFrom, t.skipTo = NoSkip, 0, 0
		t.isUpToClient = false
		t.readTo = max(t.readTo, c.Reach())
	case c.Share || c.Checked() && t.skip != MayHaveSkipped:
		if t.skipTo = min(t.skipTo, c.Reach()); c.Reach() > t.skipTo {
			t.skip = HasSkipped
		}
	default:
		t.skip, t.skipTo = MayHaveSkipped, min(t.skipTo, c.Reach())
	}
}

func (t *trail) noteLostReads(c *Commit, m Meeting) {
	if !m.Harmful() {
		return
	}
	switch {
	case t.lostFrom >= t.lostTo || m.From >= t.lostTo && m.Kind != LostEpoch:
		t.lostFrom, t.lostTo = m.From, c.Reach()
	case c.Reach() > t.lostTo:
		t.lostFrom, t.lostTo = min(t.lostFrom, m.From), c.Reach()
	}
}

// Checked reports whether a client can validate the position against the leader's log. The brokers keep the
// position of a share group, and never validate it.
func (c *Commit) Checked() bool { return !c.Share && c.LeaderEpoch >= 0 }

// checksEpochs reports whether some position of a group shows that its client notices a truncation.
func (g *Groups) checksEpochs(group string) bool {
	g.checksOnce.Do(func() {
		g.checking = map[string]bool{}
		for _, c := range g.AllPositions() {
			g.checking[c.Group] = g.checking[c.Group] || c.Checked()
		}
	})
	return g.checking[group]
}

// addDoubts records what a group's commits leave uncertain about a divergence. The last of the commits is its position.
func (r *Readers) addDoubts(m *Meeting, f Fork, commits []Commit) {
	now := lists.LastOrNil(commits)
	after := func(c Commit) bool {
		return f.TimeMs >= 0 && c.AtMs > f.TimeMs || f.Epoch >= 0 && c.LeaderEpoch >= f.Epoch
	}
	offset := f.Offset
	// Without metadata, only its time shows that a commit without an epoch was made on the lost branch.
	unplaced := m.Epoch < 0 && (m.Kind == InLog || m.Kind == BeyondEnd && offset < m.From)
	if unplaced && f.TimeMs >= 0 && !after(*now) && now.Reach() > offset {
		if m.Kind == InLog {
			m.Kind = Replaced
		}
		m.From, m.sharedTo, m.ByTime = offset, offset, true
		m.Skip, m.SkipFrom, m.SkipTo = WillSkip, offset, now.Reach()
	}
	if m.Harmful() {
		return
	}
	if !after(*now) {
		m.NoCommitSinceFork = true
		return
	}
	if f.TimeMs < 0 {
		return
	}
	if after(commits[0]) {
		if home := r.g.homeOf(now); home == nil || home.From.CompleteSinceMs <= f.TimeMs {
			return // the group came later
		}
		m.HistoryGone = true
	}
	// Kafka Streams commits no leader epoch after a marker, although its client checks them.
	if now.Transactional && r.g.checksEpochs(now.Group) {
		return
	}
	// A share group records every step, so its trail is enough wherever it reaches back to the fork.
	if now.Checked() || now.Share && !m.HistoryGone || m.Skip != NoSkip || f.LostTo < 0 {
		return
	}
	first := commits[slices.IndexFunc(commits, after)]
	if !slices.ContainsFunc(commits, func(c Commit) bool { return after(c) && c.Reach() <= offset }) {
		m.Skip, m.SkipFrom, m.SkipTo = MayHaveSkipped, offset, min(first.Reach(), f.LostTo)
	}
}
