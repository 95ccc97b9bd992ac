package loss

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/internal/lists"
	"kafsck/internal/words"
)

// addReaders adds to each loss the consumer groups that had read into it, and what they find when they
// resume under leader. nil means the current leader.
func (j *Finder) addReaders(losses []model.Loss, leader *model.Copy) {
	if len(losses) == 0 || j.inc.Options.DivergencesOnly || j.isInternalTopic() {
		return
	}
	list := j.PlacedCommits()
	unknown := j.groupsUnknown()
	p := j.p
	if leader == nil && p.PendingCrash() != nil {
		leader = p.LossBaseline()
	}
	readers := j.Groups(j.ctx).ReadersOf(p, leader, losses)
	now := map[string]topics.Commit{}
	for _, c := range j.Groups(j.ctx).PositionsIn(p) {
		now[c.Group] = c
	}
	shares := readers.ShareStates()
	for l := range lists.Pointers(losses) {
		if l.From == nil {
			continue
		}
		read := map[string]int64{}
		for c := range lists.Pointers(list) {
			if c.Offset > *l.From && OnHistoryOf(losses, l, c.Epoch) {
				read[c.Group] = max(read[c.Group], c.Offset)
			}
		}
		for c := range lists.Pointers(shares) {
			if c.Reach() > *l.From && OnHistoryOf(losses, l, c.LeaderEpoch) {
				read[c.Group] = max(read[c.Group], c.Reach())
			}
		}
		for group, to := range read {
			if l.To != nil {
				to = min(to, *l.To)
			}
			g := model.GroupLoss{Group: group, Read: to, Position: -1, CommitMs: -1, LeaderEpoch: -1, Meets: model.MeetsReset, GapFrom: -1}
			if c, ok := now[group]; ok && c.Rules {
				m := readers.Meet(&c)
				if m.Kind == topics.InLog && c.LeaderEpoch > newestKnownEpoch(p) {
					m.Kind, m.Why = topics.MeetingUnknown, fmt.Sprintf("its committed offset has leader epoch %d, which is not in any log or metadata among the inputs", c.LeaderEpoch)
				}
				setOutcome(&g, l, &c, m)
			}
			l.Groups = append(l.Groups, g)
		}
		slices.SortFunc(l.Groups, func(a, b model.GroupLoss) int {
			return cmp.Or(cmp.Compare(b.Read, a.Read), cmp.Compare(a.Group, b.Group))
		})
	}
	for l := range lists.Pointers(losses) {
		l.GroupsUnknown = unknown
		if unknown == "" {
			l.GroupsUnknown = j.unplacedIn(l)
		}
	}
}

// unplacedIn returns a sentence about groups that may have read lost records, but whose commits have no known epoch. It
// returns "" if there are none.
func (j *Finder) unplacedIn(l *model.Loss) string {
	var groups []string
	for c := range lists.Pointers(j.unplaced) {
		mayHaveRead := l.From != nil && c.Offset > *l.From
		isPlaced := func(g model.GroupLoss) bool { return g.Group == c.Group }
		if mayHaveRead && !slices.Contains(groups, c.Group) && !slices.ContainsFunc(l.Groups, isPlaced) {
			groups = append(groups, c.Group)
		}
	}
	switch {
	case len(groups) == 0:
		return ""
	case len(groups) == 1:
		return "it is unknown whether group " + strconv.Quote(groups[0]) + " read the lost records: it committed a later offset, but without a leader epoch"
	}
	return fmt.Sprintf("it is unknown whether %d groups read the lost records: they committed later offsets, but without a leader epoch", len(groups))
}

// OnHistoryOf reports whether epoch e belongs to the fork of a loss: it is one of its epochs, or a later
// one of the same holders.
func OnHistoryOf(losses []model.Loss, l *model.Loss, e int32) bool {
	if slices.Contains(l.Epochs, e) {
		return true
	}
	if l.To == nil || len(l.Epochs) == 0 || e < slices.Max(l.Epochs) {
		return false
	}
	return slices.ContainsFunc(losses, func(x model.Loss) bool {
		sameHolder := lists.ContainsAny(x.Copies, l.Copies)
		isLaterInEpoch := x.From != nil && *x.From >= *l.To && slices.Contains(x.Epochs, e)
		return isLaterInEpoch && (sameHolder || sameElection(x.Election, l.Election))
	})
}

// setOutcome fills in what the group finds at its position.
func setOutcome(g *model.GroupLoss, l *model.Loss, c *topics.Commit, m topics.Meeting) {
	g.Position, g.CommitMs, g.LeaderEpoch = c.Offset, c.CommitMs, c.LeaderEpoch
	g.LogEnd = m.LogEnd
	g.WillSkip = m.Skip == topics.WillSkip
	switch {
	case m.Kind == topics.BeyondEnd && c.LeaderEpoch < 0 && !c.Share, m.Kind == topics.BelowStart:
		g.Meets = model.MeetsReset
	case c.Checked() && (m.Kind == topics.BeyondEnd || m.Kind == topics.Replaced):
		g.Meets, g.GapFrom = model.MeetsTruncation, m.From
	case m.Skip == topics.WillSkip, m.Skip == topics.HasSkipped:
		g.Meets, g.GapFrom, g.GapTo = model.MeetsGap, m.SkipFrom, m.SkipTo
	case m.Skip == topics.MayHaveSkipped:
		g.Meets, g.Why = model.MeetsNothing, "it may have skipped the new records at "+words.Offsets(m.SkipFrom, m.SkipTo)
	case m.Kind == topics.InLog && c.Offset <= *l.From:
		g.Meets = model.MeetsAgain
	case m.Kind == topics.InLog, m.Kind == topics.LostEpoch:
		g.Meets = model.MeetsNothing
	default:
		g.Meets, g.Why = model.MeetsUnknown, m.Why
	}
}

// groupsUnknown says why the list of groups that had read lost records may be incomplete. It returns "" if all of
// __consumer_offsets was read.
func (j *Finder) groupsUnknown() string {
	g := j.Groups(j.ctx)
	copies, skipped := 0, int64(0)
	for _, p := range g.Partitions {
		if p.Cluster != j.p.Cluster {
			continue
		}
		for _, c := range p.Copies {
			if c.Err == nil {
				copies++
				skipped += c.Skipped
			}
		}
	}
	total, readable := g.Total(j.p.Cluster), int32(len(g.Readable(j.p.Cluster)))
	switch {
	case copies == 0 && len(g.Errors) > 0:
		return "__consumer_offsets could not be read"
	case copies == 0:
		return "__consumer_offsets is not among these inputs"
	case total > readable:
		return fmt.Sprintf("%d of the %d partitions of __consumer_offsets are not among these inputs, or could not be read", total-readable, total)
	case len(g.Errors) > 0:
		return fmt.Sprintf("a copy of __consumer_offsets could not be read: %v", g.Errors[0])
	case skipped > 0:
		return "parts of __consumer_offsets are damaged"
	case len(g.Undecoded) > 0:
		return words.Comma(g.Undecoded[0].Count) + " records of __consumer_offsets could not be decoded: " + g.Undecoded[0].Reason
	}
	return ""
}
