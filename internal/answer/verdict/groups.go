package verdict

import (
	"slices"

	"kafsck/incident"
)

// GroupsStatus returns Problem if a group is known to be affected. It returns Incomplete if the commits that would
// show this may be lost, or if no commits could be read.
func GroupsStatus(g *incident.Groups, views incident.GroupViews, gaps []incident.CommitGap) Status {
	some := func(is func(*incident.Meeting) bool) bool {
		return slices.ContainsFunc(views, func(v *incident.GroupView) bool { return v.Count(is) > 0 })
	}
	s := StatusOf(some((*incident.Meeting).Alerts), some(func(m *incident.Meeting) bool { return m.HistoryGone && !m.Known }))
	for _, v := range views {
		s |= StatusOf(v.Moved(incident.Jumped)+v.Moved(incident.MayHaveJumped) > 0, false)
		if p := v.Pipeline; p != nil {
			s |= StatusOf(p.Duplicates > 0, p.Undecided)
		}
	}
	for _, gap := range gaps {
		s |= StatusOf(gap.Held, !gap.Held)
	}
	return s | StatusOf(false, !slices.ContainsFunc(g.Partitions, func(p *incident.InternalPartition) bool { return p.From != nil }))
}
