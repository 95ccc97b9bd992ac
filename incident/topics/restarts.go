package topics

import (
	"slices"

	"kafsck/broker/processes"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// shortRestart is a start after which a leader gave lost offsets to new records within the same leader epoch, as a single node
// does after a power cut. No client notices that, and only its time shows on which side of it a commit was made.
type shortRestart struct{ offset, timeMs int64 }

func shortRestartsOf(p *model.Partition, leader *model.Copy, losses []model.Loss) (out []shortRestart) {
	for l := range lists.Pointers(losses) {
		isHole := l.Cause == model.CauseRecordLoss || l.Cause == model.CauseMissingRange || l.Cause == model.CauseDamage
		isLostEnd := l.Committed != commitment.No && l.From != nil && !isHole
		if !isLostEnd || !continuesEpoch(p, leader, l) {
			continue
		}
		previousMs, isReused := batchBefore(leader, *l.From)
		crashed, found := lists.Find(p.Cluster.Runs[leader.Broker.ID], func(r model.Run) bool {
			return processes.MayHaveRestartedUncleanly(r) && r.Replaced.TimeMs > previousMs
		})
		if isReused && found {
			out = append(out, shortRestart{*l.From, crashed.Replaced.TimeMs})
		}
	}
	return out
}

// continuesEpoch reports whether the leader has the epoch of a loss at its first offset. A loss that only a server log shows has
// no epoch, but a single replica was still in that of its last batch.
func continuesEpoch(p *model.Partition, leader *model.Copy, l *model.Loss) bool {
	epoch := leader.Log.Epochs().At(*l.From)
	state := p.Metadata.Last()
	if len(l.Epochs) > 0 || state == nil || len(state.Replicas) > 1 {
		return slices.Contains(l.Epochs, epoch)
	}
	followsLoss := slices.ContainsFunc(p.Losses, func(x model.Loss) bool { return x.To != nil && *x.To == *l.From })
	return !followsLoss && leader.Log.Epochs().At(*l.From-1) == epoch
}

// batchBefore returns the time of the batch that ends at an offset, or 0. It also reports whether the log has that offset.
func batchBefore(c *model.Copy, offset int64) (ms int64, hasOffset bool) {
	for b, err := range c.Blocks(offset-1, offset+1) {
		switch {
		case err != nil || !b.Whole():
		case b.Next() <= offset:
			ms = max(b.MaxTimestamp, 0)
		case b.Base <= offset:
			hasOffset = true
		}
	}
	return ms, hasOffset
}

// addSkip reports the new records that a group misses because it had read lost ones. The last of the commits is its position.
func (x shortRestart) addSkip(m *Meeting, commits []Commit) {
	skip := NoSkip
	var to int64
	for c := range lists.Pointers(commits) {
		switch {
		case c.Reach() <= x.offset:
			skip = NoSkip
		case c.AtMs <= x.timeMs:
			skip = WillSkip
			to = c.Reach()
		case skip == WillSkip: // it can have read more than it had committed
			skip = MayHaveSkipped
			to = c.Reach()
		}
	}
	switch {
	case skip == NoSkip:
	case m.Skip == NoSkip:
		m.Skip = skip
		m.SkipFrom = x.offset
		m.SkipTo = to
	case x.offset < m.SkipFrom:
		m.SkipFrom = x.offset
		if m.Skip == ClientDecides || m.IsUpToClient { // it would not go back that far
			m.Skip = skip
			m.IsUpToClient = false
		}
	}
}
