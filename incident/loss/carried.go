package loss

import (
	"slices"

	"kafsck/incident/topics"
	"kafsck/internal/lists"
)

// carriedOver returns a function that reports whether a commit repeats a position in a deleted topic of the same name. A
// consumer that keeps running commits that position for the new topic, until a fetch tells it otherwise.
func (j *Finder) carriedOver(commits []topics.Commit) func(*topics.Commit) bool {
	p := j.p
	isOld := func(c topics.Commit) bool {
		return c.Cluster == p.Cluster && (!c.BelongsTo(p) || topics.RecreatedSince(p, &c))
	}
	if j.earlierTopics() == 0 && !slices.ContainsFunc(commits, isOld) {
		return func(*topics.Commit) bool { return false }
	}
	all := lists.Without(commits, func(c topics.Commit) bool { return c.Cluster != p.Cluster || c.Deleted })
	lists.SortStableBy(all, func(c topics.Commit) int64 { return c.CommitMs })
	lastOld := map[string]topics.Commit{}
	firstNew := map[string]topics.Commit{}
	for _, c := range all {
		if _, seen := firstNew[c.Group]; seen {
			continue // only an earlier position can be carried over
		}
		if isOld(c) {
			lastOld[c.Group] = c
		} else {
			firstNew[c.Group] = c
		}
	}
	newestEpoch := newestKnownEpoch(p)
	return func(c *topics.Commit) bool {
		first, found := firstNew[c.Group]
		if !found || isOld(*c) || c.LeaderEpoch != first.LeaderEpoch {
			return false
		}
		old, hadPosition := lastOld[c.Group]
		continuesOld := hadPosition && old.Offset > 0 && c.Offset >= old.Offset && c.LeaderEpoch >= old.LeaderEpoch
		return c.LeaderEpoch > newestEpoch || (continuesOld && c.Offset == first.Offset)
	}
}
