package topics

import (
	"fmt"
	"slices"

	"kafsck/epoch"
	"kafsck/incident/internal/model"
	"kafsck/kraft"
)

// MeetingKind says how a group's position lies to the log that it points into.
type MeetingKind string

const (
	// InLog: the position is inside the log, and the epochs show no fork below it.
	InLog MeetingKind = "in-log"
	// BeyondEnd: above the log end. The consumer is told OFFSET_OUT_OF_RANGE and does what
	// its auto.offset.reset says. If producers write past the position before it comes back,
	// it notices nothing and never reads what they wrote below it.
	BeyondEnd MeetingKind = "beyond-log-end"
	// BelowStart: below the log start. OFFSET_OUT_OF_RANGE as well: records were deleted
	// before the group read them, or it has read nothing for longer than the retention.
	BelowStart MeetingKind = "below-log-start"
	// Replaced: within the log, but the records below it are not those that the group had
	// read: the log was truncated and written anew. With a leader epoch in the commit the
	// consumer notices (KIP-320, clients since 2.3); without one it goes on and never reads
	// the new records [From, Offset).
	Replaced MeetingKind = "replaced"
	// OtherTopic: the commit is for another topic id: the topic was deleted and made anew.
	OtherTopic MeetingKind = "other-topic"
	// MeetingUnknown: see Why.
	MeetingUnknown MeetingKind = "unknown"
)

// Meeting is what a group finds when it resumes.
type Meeting struct {
	Kind MeetingKind
	// LogStart and LogEnd are the leader's, the end exclusive; -1 unknown.
	LogStart, LogEnd int64
	// Lag is LogEnd - Offset; -1 if unknown or beyond the end. Brokers report lag up to the high watermark.
	Lag int64
	// From: the group had read [From, Offset) of a line that the log left; -1 if not so.
	From int64
	// Epoch is the leader epoch of the last of these records. ByTime: it is not in the commit
	// but follows from the time of the commit and the elections in the metadata.
	Epoch  int32
	ByTime bool
	// Broker is whose log it is, and Basis how that is known: "ruling", "guess", or "longest" where there is
	// no leader and all live copies agree on Kind.
	Broker model.BrokerRef
	Basis  string
	Why    string // Unknown: why
	// LostFrom and LostTo: an earlier commit shows that the group had read these offsets before they
	// were lost, and it has resumed since. Both are 0 otherwise.
	LostFrom, LostTo int64
	Absent           bool // Unknown: no copy of the partition is among the inputs
}

// Harmful reports whether the group is reset or misses records.
func (m *Meeting) Harmful() bool { return m.Kind == BeyondEnd || m.Kind == Replaced }

// ReadLost reports whether the group had read records that were lost, and has resumed since.
func (m *Meeting) ReadLost() bool { return m.LostFrom < m.LostTo }

// addLostReads looks among a group's commits for earlier ones on a fork that the leader's log has left.
func (m *Meeting) addLostReads(now *Commit, history []Commit, p *model.Partition) {
	for i := range history {
		c := &history[i]
		if c.Deleted || c.Pending || c.AtMs >= now.AtMs || !c.BelongsTo(p) || RecreatedSince(p, c) {
			continue
		}
		then := c.Meet(p)
		if !then.Harmful() || then.Epoch < 0 || then.Epoch >= p.LatestEpoch() {
			continue
		}
		// Without an epoch in the commit, clocks that differ would look the same.
		if then.ByTime && !slices.ContainsFunc(p.Changes, func(x kraft.Change) bool { return x.Unclean && x.LeaderEpoch > then.Epoch }) {
			continue
		}
		if c.Offset > m.LostTo {
			m.LostFrom, m.LostTo = then.From, c.Offset
		}
	}
}

// RecreatedSince reports whether a commit without topic id is older than the topic that has its name now.
func RecreatedSince(p *model.Partition, c *Commit) bool {
	if !c.TopicID.IsZero() || p.Metadata.Part == nil || c.CommitMs < 0 || len(p.Metadata.Part.Changes) == 0 {
		return false
	}
	first := &p.Metadata.Part.Changes[0]
	return !first.FromSnapshot && c.CommitMs < first.TimeMs
}

// Meet looks where the commit's position lies in the logs of p. p nil: no copy of the
// partition is among the inputs.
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
	case p.Ruling.LeaderCopy != nil:
		m.Basis = "ruling"
		if p.Ruling.Guess {
			m.Basis = "guess"
		}
		c.locateIn(p.Ruling.LeaderCopy, p, &m)
		return m
	}
	var all []Meeting
	for _, l := range p.Live() {
		if !l.Readable() {
			m.Why = fmt.Sprintf("there is no leader, and broker %s's copy could not be read", l.Broker.Name)
			return m
		}
		one := m
		one.Basis = "longest"
		c.locateIn(l, p, &one)
		all = append(all, one)
	}
	if len(all) == 0 {
		m.Why = "no live copy of the partition is among the inputs"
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

// MeetUnder looks where the commit's position lies if a copy of p leads; leader nil: see Meet.
func MeetUnder(c *Commit, p *model.Partition, leader *model.Copy) Meeting {
	if leader == nil || !c.BelongsTo(p) {
		return c.Meet(p)
	}
	m := Meeting{Kind: MeetingUnknown, From: -1, Epoch: -1, Basis: "candidate"}
	c.locateIn(leader, p, &m)
	return m
}

// locateIn looks at one log.
func (c *Commit) locateIn(l *model.Copy, p *model.Partition, m *Meeting) {
	m.Broker, m.LogStart, m.LogEnd = l.Broker, l.Log.LogStartOffset, l.Log.LogEndOffset
	m.Lag = m.LogEnd - c.Offset
	m.Epoch, m.ByTime = c.epochRead(p)
	if m.Epoch >= 0 && c.Offset > 0 {
		if left, ok := epoch.StartAtOrAfter(l.Log.Lineage, l.Log.Checkpoint, m.Epoch+1); ok && left < c.Offset {
			m.From = left
		}
	}
	switch {
	case c.Offset > m.LogEnd && m.From < 0 && l.Hot() && l.End == model.EndGrowing:
		m.Kind, m.Lag = InLog, -1 // the log was copied before the commit
	case c.Offset > m.LogEnd && m.From < 0 && l.Hot() && l.End == model.EndUncertain:
		m.Kind, m.Lag, m.Why = MeetingUnknown, -1, "the log may have been copied before the group committed this position"
	case c.Offset > m.LogEnd:
		m.Kind, m.Lag = BeyondEnd, -1
		if m.From < 0 || m.From > m.LogEnd {
			m.From = m.LogEnd
		}
	case c.Offset < m.LogStart:
		m.Kind, m.From = BelowStart, -1
	case m.From >= 0:
		m.Kind = Replaced
	default:
		m.Kind = InLog
	}
}

// epochRead is the leader epoch of the last record that the group had read: by the commit,
// else the one in force when it was committed, by the metadata. -1 unknown.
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
