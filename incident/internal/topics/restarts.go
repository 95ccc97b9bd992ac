package topics

import (
	"slices"

	"kafsck/incident/internal/model"
	"kafsck/internal/base/lists"
)

// shortRestart is a start after which a leader gave lost offsets to new records within the same leader epoch, as a single node
// does after a power cut. No client notices that, and only its time shows on which side of it a commit was made.
type shortRestart struct{ offset, timeMs int64 }

func shortRestartsOf(p *model.Partition, leader *model.Copy, losses []model.Loss) (out []shortRestart) {
	for l := range lists.Pointers(losses) {
		isHole := l.Cause == model.CauseRecordLoss || l.Cause == model.CauseMissingRange || l.Cause == model.CauseDamage
		isLostEnd := l.Counts() && l.From != nil && !isHole
		if !isLostEnd || !slices.Contains(l.Epochs, leader.Log.Lineage.At(*l.From)) {
			continue
		}
		previousMs, isReused := batchBefore(leader, *l.From)
		crashed, found := lists.Find(p.Cluster.Runs[leader.Broker.ID], func(r model.Run) bool {
			return !r.ShutDown() && r.Replaced.TimeMs > previousMs
		})
		if isReused && found {
			out = append(out, shortRestart{*l.From, crashed.Replaced.TimeMs})
		}
	}
	return out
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
		if m.Skip == ClientDecides { // it would not go back that far
			m.Skip = skip
		}
	}
}
