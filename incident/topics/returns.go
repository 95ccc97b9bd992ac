package topics

import (
	"slices"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// leaderReturn is an unclean election that brought back an earlier leader's log. The offsets [from, to) had other records
// in between. A client that read those goes back only to the end of that range, even if it checks leader epochs.
type leaderReturn struct {
	from, to int64
	timeMs   int64
}

func returnsOf(p *model.Partition, leader *model.Copy, losses []model.Loss) (out []leaderReturn) {
	for l := range lists.Pointers(losses) {
		isPlaced := l.From != nil && len(l.Epochs) > 0
		if !isPlaced || l.Committed == commitment.No || l.Election == nil {
			continue
		}
		last := slices.Max(l.Epochs)
		to := model.StartOrLogEnd(leader, last+1)
		_, ms := electionAfter(p, leader, last)
		if to > *l.From && !leader.Log.Epochs().Has(last) {
			out = append(out, leaderReturn{from: *l.From, to: to, timeMs: ms})
		}
	}
	return out
}

// addDoubtOfReturn reports the offsets of the returned log that no commit shows a group to have read. The same election
// may have removed the commits that it made in between.
func (r *Readers) addDoubtOfReturn(m *Meeting, x leaderReturn, commits []Commit) {
	now := lists.LastOrNil(commits)
	ranThrough := commits[0].AtMs <= x.timeMs && x.timeMs < now.AtMs
	if !ranThrough || now.Share || m.Harmful() {
		return
	}
	readTo := x.from
	for c := range lists.Pointers(commits) {
		isInLog := r.placed(c).Kind == InLog
		switch {
		case !isInLog:
		case c.AtMs <= x.timeMs:
			readTo = max(readTo, c.Reach())
		case c.Reach() <= readTo:
			return // it has continued from what it had read
		}
	}
	to := min(x.to, now.Reach())
	switch {
	case readTo >= to || r.hasOnlyMarkers(readTo, to):
	case m.Skip == NoSkip:
		m.Skip = MayHaveSkipped
		m.SkipFrom = readTo
		m.SkipTo = to
	default:
		m.SkipFrom = min(m.SkipFrom, readTo)
	}
}
