package topics

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"

	"kafsck/broker/groupreset"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// Exported describes, for an export, the groups that read p if its log was cut or their commits were lost.
func (g *Groups) Exported(p *model.Partition) (out []groupreset.Reader) {
	if p.IsDestroyed() {
		for _, c := range g.PositionsIn(p) {
			x := readerOf(p, &c, groupreset.Skips)
			x.Epoch = p.DiskLoss().Last.LeaderEpoch + 1
			out = append(out, x)
		}
		return out
	}
	leader := cmp.Or(p.LossBaseline(), p.StandIn())
	if leader == nil || slices.Contains(model.InternalTopics, p.Topic) {
		return nil
	}
	r := g.ReadersOf(p, leader, p.Losses)
	for _, c := range g.PositionsIn(p) {
		at := GroupPosition{Commit: c, Meeting: r.Meet(&c)}
		m := &at.Meeting
		// A position beyond the end needs its reset even if no other file shows what was lost. A single disk without the
		// metadata is more likely to be a follower that lags.
		isBeyondEnd := m.Kind == BeyondEnd && (!p.Ruling.Guess || len(p.ReadableLive()) > 1)
		skips := m.Skip != NoSkip && (len(p.Losses) > 0 || isBeyondEnd)
		if len(r.Forks) == 0 && m.Kind != CommitLost && !skips {
			continue
		}
		x := readerOf(p, &c, r.risk(&c, m))
		if m.Kind == CommitLost {
			x.Position = -1
		}
		if len(r.Forks) > 0 {
			// The group's history has settled the earlier elections.
			last := lists.MaxBy(r.Forks, func(f Fork) int32 { return f.Epoch })
			x.Fork, x.Epoch = last.Offset, last.Epoch
		}
		// After two elections, an offset does not say which lost record the group had read.
		if len(r.Forks) == 1 && !c.Share {
			x.ReadTo = m.LostTo
			if m.Harmful() && !m.ByTime {
				x.ReadTo = max(x.ReadTo, c.Offset)
			}
		}
		if offset, ok := at.Reset(); ok && !m.Overtaken {
			x.Fork = offset
		}
		out = append(out, x)
	}
	return out
}

// FormerReaders describes, for an export, the groups that had read a partition of a deleted topic. No position in a new
// topic needs a reset because of them.
func (g *Groups) FormerReaders(p *model.Partition) (out []groupreset.Reader) {
	for _, c := range g.LastPositions(p.Topic, p.TopicID, p.Number) {
		x := readerOf(p, &c, groupreset.Safe)
		x.Fork = 1 << 53 // the highest number that every reader of JSON keeps
		x.ReadTo = c.Offset
		x.Transactional = c.Transactional
		x.HasOutlivedTopic = !slices.ContainsFunc(g.Commits(p.Topic, p.Number), func(d Commit) bool { return d.Group == c.Group && d.Deleted && d.Rules })
		out = append(out, x)
	}
	return out
}

func readerOf(p *model.Partition, c *Commit, risk groupreset.Risk) groupreset.Reader {
	x := groupreset.Reader{Group: strings.ToValidUTF8(c.Group, "\uFFFD"), Kind: groupreset.Consumer, Topic: p.Topic, TopicID: p.TopicID, Partition: p.Number,
		Epoch: -1, Position: c.Offset, Risk: risk}
	if !utf8.ValidString(c.Group) {
		x.GroupBytes = []byte(c.Group)
	}
	if c.Share {
		x.Kind = groupreset.Share
	}
	return x
}

func (r *Readers) risk(c *Commit, m *Meeting) groupreset.Risk {
	switch {
	case m.Skip == ClientDecides || m.IsUpToClient:
		return groupreset.Stranded
	case m.Skip != NoSkip:
		return groupreset.Skips
	case c.Share && m.Kind != MeetingUnknown:
		return groupreset.Safe // a share group's state includes everything that it acknowledged
	case m.NoCommitSinceFork || m.Kind == MeetingUnknown:
		return groupreset.Open
	}
	return groupreset.Safe
}
