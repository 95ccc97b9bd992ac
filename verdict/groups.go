package verdict

import (
	"slices"

	"kafsck/incident/topics"
)

// GroupsStatus returns Problem if a group is known to be affected. It returns Incomplete if the commits that would
// show this may be lost, or if no commits could be read.
func GroupsStatus(g *topics.Groups, views topics.GroupViews, gaps []topics.CommitGap) Status {
	some := func(is func(*topics.Meeting) bool) bool {
		return slices.ContainsFunc(views, func(v *topics.GroupView) bool { return v.Count(is) > 0 })
	}
	s := StatusOf(some((*topics.Meeting).Alerts), some(func(m *topics.Meeting) bool { return m.HistoryGone && !m.Known }))
	for _, v := range views {
		s |= StatusOf(v.Moved(topics.Jumped)+v.Moved(topics.MayHaveJumped)+v.MayHaveSkippedAtExpiry() > 0, false)
		if p := v.Pipeline; p != nil {
			s |= StatusOf(p.Duplicates > 0, p.Undecided)
		}
	}
	for _, gap := range gaps {
		s |= StatusOf(gap.Held, !gap.Held)
	}
	return s | StatusOf(false, !slices.ContainsFunc(g.Partitions, func(p *topics.InternalPartition) bool { return p.From != nil }))
}
