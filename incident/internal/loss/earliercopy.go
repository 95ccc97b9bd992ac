package loss

import (
	"slices"

	"kafsck/incident/internal/model"
	"kafsck/internal/base/lists"
)

// earlierCopy returns the earlier copy of a broker that a reference names, or nil if it names another copy.
func earlierCopy(p *model.Partition, ref model.CopyRef) *model.Copy {
	c, _ := lists.Find(p.Copies, func(c *model.Copy) bool { return c.IsEarlier && c.Ref() == ref })
	return c
}

// blameNewFolders names the cause if a log has begun again, and only earlier copies have its records from before.
func blameNewFolders(p *model.Partition) {
	begunAnew := map[model.CopyRef]bool{}
	for l := range lists.Pointers(p.Losses) {
		hasNoCause := l.Election == nil && (l.Cause == model.CauseUnknown || l.Cause == model.CauseLeaderBehind)
		isOnReplica := slices.ContainsFunc(l.Copies, func(ref model.CopyRef) bool { return earlierCopy(p, ref) == nil })
		if !hasNoCause || isOnReplica || len(l.Copies) == 0 {
			continue
		}
		if ref := l.Copies[0]; begunAnew[ref] || *l.From <= earlierCopy(p, ref).Log.LogStartOffset {
			begunAnew[ref] = true
			l.Cause = model.CauseLostDisks
		}
	}
}
