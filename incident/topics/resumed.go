package topics

import (
	"slices"
	"unicode/utf8"

	"kafsck/format/kraft"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// queuedMs is how long a client takes to send the commits that it had queued while its coordinator was away.
const queuedMs = 1000

// Resumed returns the offset that each group first committed once the partition had a leader again after a crash or a
// loss. A client that kept its position through that was no further, so it has skipped nothing above.
func (g *Groups) Resumed(p *model.Partition) map[string]int64 {
	times := resumptions(p)
	if len(times) == 0 || p.PendingCrash() != nil {
		return nil
	}
	byGroup := map[string][]Commit{}
	for _, c := range g.store.commits(p.Topic, p.Number) {
		isPosition := !c.Pending && !c.Deleted && c.Offset >= 0
		if isPosition && c.BelongsTo(p) && utf8.ValidString(c.Group) {
			lists.AppendAt(byGroup, c.Group, c)
		}
	}
	resumed := map[string]int64{}
	for group, commits := range byGroup {
		lists.SortStableBy(commits, func(c Commit) int64 { return c.AtMs })
		if lists.Last(commits).AtMs <= slices.Max(times) {
			continue
		}
		for _, ms := range times {
			first := slices.IndexFunc(commits, func(c Commit) bool { return c.AtMs > ms })
			for i := first; i < len(commits) && commits[i].AtMs <= commits[first].AtMs+queuedMs; i++ {
				resumed[group] = max(resumed[group], commits[i].Offset)
			}
		}
	}
	return resumed
}

// resumptions returns when the partition got a leader after each crash and unclean election, or nil if the time of a loss
// is not known.
func resumptions(p *model.Partition) (times []int64) {
	for l := range lists.Pointers(p.Losses) {
		if l.Election != nil && l.Committed != commitment.No {
			times = append(times, l.Election.TimeMs)
		} else if l.Committed != commitment.No && p.CrashBefore(l) == nil {
			return nil
		}
	}
	for _, crash := range p.Crashes {
		elected, _ := lists.Find(p.Changes, func(c kraft.Change) bool { return c.LeaderEpoch == crash.LeaderEpoch })
		times = append(times, max(crash.TimeMs, elected.TimeMs))
	}
	return lists.Distinct(times)
}
