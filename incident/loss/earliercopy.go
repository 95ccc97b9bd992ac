package loss

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// blameNewFolders names the cause if a log has begun again, and only earlier copies have its records from before.
func blameNewFolders(p *model.Partition) {
	begunAnew := map[model.CopyRef]bool{}
	for l := range lists.Pointers(p.Losses) {
		hasNoCause := l.Election == nil && (l.Cause == model.CauseUnknown || l.Cause == model.CauseLeaderBehind)
		isOnReplica := slices.ContainsFunc(l.Copies, func(ref model.CopyRef) bool { return model.EarlierCopy(p, ref) == nil })
		if !hasNoCause || isOnReplica || len(l.Copies) == 0 {
			continue
		}
		if ref := l.Copies[0]; begunAnew[ref] || *l.From <= model.EarlierCopy(p, ref).Log.LogStartOffset {
			begunAnew[ref] = true
			l.Cause = model.CauseLostDisks
		}
	}
}
