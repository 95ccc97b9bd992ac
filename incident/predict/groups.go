package predict

import (
	"cmp"
	"context"
	"slices"

	"kafsck/format/internaltopic"
	"kafsck/incident/loss"
	"kafsck/incident/model"
	"kafsck/incident/topics"
)

// findStrandedGroups finds the group positions that do not match the candidate's log.
func (w *leaderPrediction) findStrandedGroups(ctx context.Context, out *model.Candidacy) {
	p := w.Partition
	if len(out.Losses) == 0 && w.topics.Skips(internaltopic.ConsumerOffsets, p) {
		return
	}
	for _, c := range w.topics.Groups(ctx).PositionsIn(p) {
		if !c.Rules || c.Offset < 0 {
			continue
		}
		g := model.StrandedGroup{Group: c.Group, Position: c.Offset, TimeMs: c.CommitMs, Beyond: c.Offset > out.State.LogEnd}
		gone := false
		gone, g.Guess = w.readLostRecords(out, &c)
		if g.Beyond || gone {
			out.Groups = append(out.Groups, g)
		}
	}
	slices.SortFunc(out.Groups, func(a, b model.StrandedGroup) int {
		return cmp.Or(cmp.Compare(b.Position, a.Position), cmp.Compare(a.Group, b.Group))
	})
}

// readLostRecords reports whether a group has read records that the candidate lacks. They must lie below its position,
// in the history of the epoch in which it committed. That epoch comes from the commit, or else from its time. If
// neither gives it, guess is set.
func (w *leaderPrediction) readLostRecords(out *model.Candidacy, c *topics.Commit) (gone, guess bool) {
	if c.LeaderEpoch >= 0 && out.Copy.Log.Epochs().At(c.Offset-1) == c.LeaderEpoch {
		return false, false
	}
	e, known := w.placedAt(c)
	if !known {
		e, known = c.LeaderEpoch, c.LeaderEpoch >= 0
	}
	gone = slices.ContainsFunc(out.Losses, func(l model.Loss) bool {
		return l.From != nil && *l.From < c.Offset && (!known || loss.OnHistoryOf(out.Losses, &l, e))
	})
	return gone, gone && !known
}

// position identifies a commit across the copies of __consumer_offsets.
type position struct {
	group            string
	offset, commitMs int64
}

// placedAt returns the leader epoch in which a group committed. known is false if neither the commit nor its time shows
// it.
func (w *leaderPrediction) placedAt(c *topics.Commit) (epoch int32, known bool) {
	if w.epochs == nil {
		w.epochs = map[position]int32{}
		for _, p := range w.losses.PlacedCommits() {
			w.epochs[position{p.Group, p.Offset, p.CommitMs}] = p.Epoch
		}
	}
	epoch, known = w.epochs[position{c.Group, c.Offset, c.CommitMs}]
	return epoch, known
}
