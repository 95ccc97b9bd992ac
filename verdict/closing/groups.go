package closing

import (
	"cmp"
	"math"
	"slices"

	"kafsck/broker/groupreset"
	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/records/receipt"
)

// hasRestoreSeenGroups reports whether a run of kafsck-restore has judged the groups. Its receipt then says what they
// may have skipped, and it knows of resets whose commits compaction has removed since.
func (x *check) hasRestoreSeenGroups() bool {
	return slices.ContainsFunc(x.Receipts.Receipts(), func(r *receipt.Receipt) bool { return len(r.Groups) > 0 || r.OpenGroups != nil })
}

// findSkips notes the groups that have read on past new records at the offsets that the first evidence shows as lost.
// The newest inputs alone do not show that, because the followers have truncated the lost records by then.
func (a *account) findSkips() {
	losses := a.losses[a.key]
	hasLost := len(losses) > 0 || a.from < math.MaxInt64 // the evidence of one replica shows no loss by itself
	if !hasLost || a.recreated() || a.hasRestoreSeenGroups() {
		return
	}
	groups := a.groups(a.ctx)
	readers := groups.ReadersOf(a.now, a.leader, losses)
	for _, c := range groups.PositionsIn(a.now) {
		if m := readers.Meet(&c); m.Skip == topics.HasSkipped || m.Skip == topics.MayHaveSkipped {
			a.addSkip(&c, receipt.Span{From: m.SkipFrom, To: m.SkipTo})
		}
	}
}

// findStranded notes the groups that are still beyond the end of a log that lost records, and that no restore has dealt with.
// It needs no leader.
func (a *account) findStranded() {
	losses := a.losses[a.key]
	if a.recreated() {
		return
	}
	// Without metadata, the first evidence can hide a loss. The position beyond the end is then its only sign.
	couldHideLoss := a.old.Ruling.Guess && !a.now.Ruling.Guess
	if !couldHideLoss && !slices.ContainsFunc(losses, func(l model.Loss) bool { return l.Counts() }) {
		return
	}
	groups := a.groups(a.ctx)
	readers := groups.ReadersOf(a.now, a.leader, losses)
	for _, c := range groups.PositionsIn(a.now) {
		m := readers.Meet(&c)
		if m.Kind == topics.BeyondEnd && m.Skip == topics.WillSkip && !a.hasRestoreSeen(c.Group) {
			a.Stranded = lists.AppendNew(a.Stranded, StrandedGroup{Group: c.Group, Partition: a.now.Name})
		}
	}
}

// hasRestoreSeen reports whether a receipt has a group's position in this partition. The inputs may be older than its reset.
func (a *account) hasRestoreSeen(group string) bool {
	isHere := func(p receipt.Position) bool { return p.Topic == a.now.Topic && p.Partition == a.now.Number }
	isGroup := func(g receipt.Group) bool { return g.ID == group && slices.ContainsFunc(g.Positions, isHere) }
	return slices.ContainsFunc(a.Receipts.Receipts(), func(r *receipt.Receipt) bool { return slices.ContainsFunc(r.Groups, isGroup) })
}

func (a *account) addSkip(c *topics.Commit, skipped receipt.Span) {
	wanted := receipt.Group{ID: c.Group, Kind: groupreset.Consumer}
	if c.Share {
		wanted.Kind = groupreset.Share
	}
	i, found := slices.BinarySearchFunc(a.Skipping, wanted, func(x, y receipt.Group) int {
		return cmp.Or(cmp.Compare(x.ID, y.ID), cmp.Compare(x.Kind, y.Kind))
	})
	if !found {
		a.Skipping = slices.Insert(a.Skipping, i, wanted)
	}
	g := &a.Skipping[i]
	at := slices.IndexFunc(g.Positions, func(p receipt.Position) bool { return p.Topic == a.now.Topic && p.Partition == a.now.Number })
	if at < 0 { // each evidence can add to it
		at = len(g.Positions)
		g.Positions = append(g.Positions, receipt.Position{Topic: a.now.Topic, Partition: a.now.Number, Before: c.Offset, After: c.Offset})
	}
	p := &g.Positions[at]
	p.MayHaveSkipped = spans.Insert(p.MayHaveSkipped, skipped)
}
