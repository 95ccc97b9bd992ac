package topics

import (
	"cmp"
	"slices"

	"kafsck/epoch"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// MeetingKind says how a group's position relates to the log of its partition.
type MeetingKind string

const (
	// InLog means that the position is inside the log, and that the epochs show no divergence below it.
	InLog MeetingKind = "in-log"
	// BeyondEnd means that the position is above the log end. The consumer gets OFFSET_OUT_OF_RANGE and follows
	// auto.offset.reset. If producers write past the position before the consumer returns, it notices nothing and never
	// reads their records below the position.
	BeyondEnd MeetingKind = "beyond-log-end"
	// BelowStart means that the position is below the log start, which also gives OFFSET_OUT_OF_RANGE. The records were
	// deleted before the group read them.
	BelowStart MeetingKind = "below-log-start"
	// Replaced means that the position is inside the log, but the log was truncated below it and has other records
	// there now. If the commit has a leader epoch, the consumer notices (KIP-320, clients since 2.3). Otherwise it
	// continues, and never reads the new records [From, Offset).
	Replaced MeetingKind = "replaced"
	// LostEpoch means that the position is inside the log, but the commit is from a leader epoch that the log does not
	// have. No client notices, because the log continues past the position in an earlier epoch.
	LostEpoch MeetingKind = "lost-epoch"
	// CommitLost means that the group has no position, because all its commits for the partition were lost. The
	// position shown is the last of them, from another copy.
	CommitLost MeetingKind = "commit-lost"
	// OtherTopic means that the commit has another topic id, because the topic was deleted and created again.
	OtherTopic MeetingKind = "other-topic"
	// MeetingUnknown means that the inputs cannot decide; Meeting.Why gives the reason.
	MeetingUnknown MeetingKind = "unknown"
)

// Meeting is what a group finds when it resumes.
type Meeting struct {
	Kind MeetingKind
	// LogStart and LogEnd are the leader's, the end exclusive; -1 unknown.
	LogStart, LogEnd int64
	// Lag is LogEnd - Offset, less the records that a share group has completed; -1 if unknown or beyond the end.
	// Brokers report lag up to the high watermark.
	Lag int64
	// From is where the log diverges from the records that the group had read, [From, Offset). It is -1 if the log does
	// not diverge.
	From int64
	// Epoch is the leader epoch of the last of these records. ByTime is set if the commit has no epoch, so that it was
	// derived from the commit's time and the elections.
	Epoch  int32
	ByTime bool
	// Broker is the broker whose log was used, and Basis says why: "ruling" for the known leader, "guess" for a guessed
	// one, "longest" if there is no leader and all possible ones agree on Kind, or "extended" (see extendedLog).
	Broker model.BrokerRef
	Basis  string
	Why    string // the reason for MeetingUnknown, or for CommitLost if the commit is only in the wrong partition
	// LostFrom and LostTo are lost offsets that the group had read according to an earlier commit, before it resumed.
	// Both are 0 if there are none.
	LostFrom, LostTo int64
	Absent           bool // the kind is unknown because no copy of the partition is among the inputs

	// Skip says whether the group misses the offsets [SkipFrom, SkipTo) of the leader's log.
	Skip             Skip
	SkipFrom, SkipTo int64
	// IsUpToClient is set if the group has skipped those offsets only if its client did not check the epoch that it commits.
	// Most clients do, so the group is named, but only its owner resets it.
	IsUpToClient bool
	// ByIndex is set if a damaged .index entry is the cause of that.
	ByIndex bool
	// ResetMs is a time whose first record lies at or before GroupPosition.Reset, for tools that cannot reset
	// a share group to an offset; 0 means the start of the log.
	ResetMs int64
	// AgainTo, if above 0, is the offset up to which the group will read records for a second time.
	AgainTo int64
	// Stop is the first obstacle that the group runs into.
	Stop Stop
	// AtOpenTransaction: the position is the last stable offset, so a read_committed consumer waits there.
	AtOpenTransaction bool
	// OnlyMarkers: the lag consists of transaction markers, so nothing is unread.
	OnlyMarkers bool
	// HistoryGone: the partition lost records, and the group's commits from that time have been cleaned up.
	HistoryGone bool
	// Known: the files of --known list every loss of the partition.
	Known bool
	// NoCommitSinceFork: the position is older than a loss. A consumer that kept running may be further.
	NoCommitSinceFork bool
	// BeyondShortest: after a crash, Kafka may elect a replica that ends at ShortestEnd, before the position.
	BeyondShortest bool
	ShortestEnd    int64

	// OutputLost: the group is a pipeline, and what it wrote for the records from OutputLostFrom on is lost.
	OutputLost     bool
	OutputLostFrom int64

	// Overtaken: the group's current position is below the log start, and nothing else makes it skip records.
	Overtaken bool

	// sharedTo is the offset up to which the group has certainly read the records that the log has. It is set only for
	// a Harmful position.
	sharedTo int64
}

// Harmful reports whether the position does not belong to the log, so that the group is reset, misses records
// or reads some twice.
func (m *Meeting) Harmful() bool {
	return m.Kind == BeyondEnd || m.Kind == Replaced || m.Kind == LostEpoch || m.Kind == CommitLost
}

// ReadLost reports whether the group had read records that were lost, and has resumed since.
func (m *Meeting) ReadLost() bool { return m.LostFrom < m.LostTo }

// Affected reports whether something is known to be wrong with the position, or with what the group has read.
func (m *Meeting) Affected() bool {
	return m.Harmful() || m.Overtaken || m.ReadLost() || m.Skip != NoSkip || m.AgainTo > 0 || m.Stop.Cause != "" || m.BeyondShortest || m.OutputLost
}

// Alerts is like Affected, but ignores the harm that a known loss has already done. Harm that is still to come counts,
// because it can be prevented.
func (m *Meeting) Alerts() bool {
	if m.Stop.Cause == StopMinISR { // a rolling restart causes that, and ends it
		m = new(*m)
		m.Stop = Stop{}
	}
	return m.Affected() && (!m.Known || m.Harmful() || m.Overtaken || m.Skip == WillSkip || m.Stop.Cause != "" || m.BeyondShortest || m.OutputLost)
}

// Settled reports whether the log is the one that will lead, so that no choice of a leader changes the answer.
func (m *Meeting) Settled() bool { return m.Basis == "ruling" || m.Basis == "extended" }

// Reach returns the offset after the last record that the group has finished with.
func (c *Commit) Reach() int64 { return max(c.Offset, c.DoneTo) }

// RecreatedSince reports whether a commit without topic id is older than the topic that has its name now.
func RecreatedSince(p *model.Partition, c *Commit) bool {
	if !c.TopicID.IsZero() || p.Metadata.Part == nil || c.CommitMs < 0 || len(p.Metadata.Part.Changes) == 0 {
		return false
	}
	first := &p.Metadata.Part.Changes[0]
	return !first.FromSnapshot && c.CommitMs < first.TimeMs
}

// Meet finds out how the commit's position relates to the logs of p. p is nil if no copy of the partition is among the
// inputs.
func (c *Commit) Meet(p *model.Partition) Meeting {
	m := Meeting{Kind: MeetingUnknown, LogStart: -1, LogEnd: -1, Lag: -1, From: -1, Epoch: -1}
	switch {
	case p == nil:
		m.Why, m.Absent = "no copy of the partition is among the inputs", true
		return m
	case !c.BelongsTo(p):
		m.Kind = OtherTopic
		return m
	case p.Ruling.Removed:
		m.Why = p.Ruling.Why
		return m
	case !p.Ruling.Judged:
		m.Why = p.Ruling.Reason
		return m
	case p.IsDestroyed():
		m.Why = "every replica has lost its disk, so the log begins again at offset 0"
		return m
	case extendedLog(p) != nil:
		m.Basis = "extended"
		c.locateIn(extendedLog(p), p, &m)
		if short := shortestCrashed(p); short != nil && short.Log.LogEndOffset < min(c.Reach(), m.LogEnd) {
			m.ShortestEnd, m.BeyondShortest = short.Log.LogEndOffset, true
		}
		return m
	case p.Ruling.LeaderCopy != nil:
		m.Basis = "ruling"
		if p.Ruling.Guess {
			m.Basis = "guess"
		}
		c.locateIn(p.Ruling.LeaderCopy, p, &m)
		return m
	}
	var all []Meeting
	for _, l := range mayLead(p) {
		if !l.Readable() {
			m.Why = "there is no leader, and broker " + l.Broker.Name + "'s copy could not be read"
			return m
		}
		one := m
		one.Basis = "longest"
		c.locateIn(l, p, &one)
		all = append(all, one)
	}
	if len(all) == 0 {
		m.Why = "no current replica of the partition is among the inputs"
		return m
	}
	best := all[0]
	for _, one := range all[1:] {
		if one.Kind != best.Kind {
			m.Why = "there is no leader, and the copies differ: " + p.Ruling.Why
			return m
		}
		if one.LogEnd > best.LogEnd {
			best = one
		}
	}
	return best
}

// SurvivingLog is the log that leads, or that will after a repair; nil if that is not known.
func SurvivingLog(p *model.Partition) *model.Copy { return cmp.Or(extendedLog(p), p.Ruling.LeaderCopy) }

// extendedLog is the log that every replica has once a repair has extended them. It is nil unless all in-sync
// replicas have crashed and none has led since.
func extendedLog(p *model.Partition) (longest *model.Copy) {
	crash := p.PendingCrash()
	if crash == nil {
		return nil
	}
	longest = p.LossBaseline()
	live := p.ReadableLive()
	for _, c := range live {
		if longest == nil && c.Broker.In(crash.MayLead) {
			longest = c
		}
	}
	for _, c := range live {
		// A replica that an unclean election passed over has diverged, so its tail does not count.
		if longest != nil && model.Continues(c, longest) && c.EpochAt(longest.Log.LogEndOffset) >= lastUncleanEpoch(p, longest) {
			longest = c
		}
	}
	return longest
}

// shortestCrashed returns the shortest log that may lead after a pending crash. It considers every crashed replica,
// because a position beyond its end proves that it lost records even if no high watermark does.
func shortestCrashed(p *model.Partition) *model.Copy {
	short := p.LossBaseline()
	for _, c := range p.ReadableLive() {
		crashed := c.Broker.Known && slices.ContainsFunc(p.PendingCrash().Processes, func(x model.Process) bool { return x.Broker == c.Broker.ID })
		if crashed && !c.Hot() && (short == nil || c.Log.LogEndOffset < short.Log.LogEndOffset) {
			short = c
		}
	}
	return short
}

// lastUncleanEpoch is the epoch of the last unclean election that l has taken part in, or -1.
func lastUncleanEpoch(p *model.Partition, l *model.Copy) int32 {
	for _, c := range slices.Backward(p.Changes) {
		if start, ok := model.StartAtOrAfter(l, c.LeaderEpoch); c.Unclean && ok && start <= l.Log.LogEndOffset {
			return c.LeaderEpoch
		}
	}
	return -1
}

// mayLead are the replicas that Kafka elects by itself in a partition without a leader, or all replicas if
// none of those is among the inputs.
func mayLead(p *model.Partition) []*model.Copy {
	eligible := slices.DeleteFunc(p.Live(), func(c *model.Copy) bool { return !c.Broker.In(p.Ruling.Eligible) })
	if len(eligible) == 0 {
		return p.Live()
	}
	return eligible
}

// MeetUnder is like Meet, assuming that a given copy of p leads. If leader is nil, it equals Meet.
func MeetUnder(c *Commit, p *model.Partition, leader *model.Copy) Meeting {
	if leader == nil || !c.BelongsTo(p) {
		return c.Meet(p)
	}
	m := Meeting{Kind: MeetingUnknown, From: -1, Epoch: -1, Basis: "candidate"}
	c.locateIn(leader, p, &m)
	return m
}

// locateIn compares the position with one log.
func (c *Commit) locateIn(l *model.Copy, p *model.Partition, m *Meeting) {
	m.Broker, m.LogStart, m.LogEnd = l.Broker, l.Log.LogStartOffset, l.Log.LogEndOffset
	m.Lag = max(m.LogEnd-c.Offset-int64(c.completed), 0)
	m.Epoch, m.ByTime = c.epochRead(p)
	reach := c.Reach()
	if m.Epoch >= 0 && reach > 0 {
		if left, ok := model.StartAtOrAfter(l, m.Epoch+1); ok && left < reach {
			m.From = left
		}
	}
	branch, exact, branched := c.branchPoint(l, p, m.Epoch)
	// Where the files show no running broker, a loss of the partition explains such a position better.
	hasLost := branched || model.AnyCounts(p.Losses) || model.UncleanAfter(p, m.Epoch-1)
	isAfterEnd := reach > m.LogEnd && m.From < 0 && (l.Hot() || !hasLost)
	switch {
	case isAfterEnd && (l.End == model.EndGrowing || (l.End == model.EndUncertain && !l.Hot())):
		m.Kind, m.Lag = InLog, -1 // the log was copied before the commit, or the verdict assumes that too
	case isAfterEnd && l.End == model.EndUncertain:
		m.Kind, m.Lag, m.Why = MeetingUnknown, -1, "the log may have been copied before the group committed this position"
	case reach > m.LogEnd:
		m.Kind, m.Lag = BeyondEnd, -1
		if m.From < 0 || m.From > m.LogEnd {
			m.From = m.LogEnd
		}
	case c.Offset < m.LogStart:
		m.Kind, m.From = BelowStart, -1
	case m.From >= 0:
		m.Kind = Replaced
	case branched && branch < reach:
		m.Kind, m.From, m.sharedTo = LostEpoch, reach-1, branch
		if exact {
			m.From = branch
		}
		return
	default:
		m.Kind = InLog
	}
	if m.sharedTo = m.From; exact {
		m.sharedTo = min(m.From, branch)
	}
}

// branchPoint finds out whether epoch e was written on a branch that left l in the middle of an earlier epoch.
// That happens when a second unclean election returns to the first leader. Unless a copy of that branch shows
// the exact offset, at is the lowest possible one.
func (c *Commit) branchPoint(l *model.Copy, p *model.Partition, e int32) (at int64, exact, ok bool) {
	lineage := l.Log.Lineage
	if e <= 0 || l.Log.Epochs().Has(e) {
		return 0, false, false
	}
	for other := range p.ReadableCopies {
		if other.Log.Epochs().Has(e) {
			if met := epoch.Meet(lineage, other.Log.Lineage); met.Parted && met.Epochs[0] < e && met.Epochs[1] <= e {
				return met.Offset, true, true
			}
		}
	}
	run, found := lists.Find(l.Log.Epochs().Around(c.Reach()-1, c.Reach()), func(r epoch.Range) bool { return r.From < c.Reach() && c.Reach() <= r.To })
	if !found || run.Epoch < 0 || run.Epoch > e {
		return 0, false, false
	}
	// The epoch of a share group, or one known by its time, may just be one in which nothing was written.
	left := slices.ContainsFunc(kraft.ChangesBetween(p.Changes, run.Epoch, e), func(x kraft.Change) bool { return x.Unclean && run.Epoch < x.LeaderEpoch })
	unrecorded := c.Checked() && c.Offset < run.To && e < l.Log.LatestEpoch() && (len(p.Changes) == 0 || p.Changes[0].LeaderEpoch > e)
	return max(run.From, l.Log.LogStartOffset), false, left && model.UncleanAfter(p, e) || unrecorded
}

// epochRead returns the leader epoch of the last record that the group had read. It uses the epoch in the commit, or
// else the one that the metadata shows at the time of the commit. It returns -1 if neither is known.
func (c *Commit) epochRead(p *model.Partition) (e int32, byTime bool) {
	if c.LeaderEpoch >= 0 {
		return c.LeaderEpoch, false
	}
	e = -1
	if c.CommitMs < 0 || p.Stale {
		return e, false
	}
	for i := range p.Changes {
		ch := &p.Changes[i]
		if ch.TimeMs > c.CommitMs || ch.FromSnapshot && i == 0 && ch.TimeMs < 0 {
			break
		}
		if !ch.Uncertain {
			e, byTime = ch.LeaderEpoch, true
		}
	}
	return e, byTime
}
