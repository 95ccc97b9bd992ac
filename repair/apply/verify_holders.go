package apply

import (
	"slices"

	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/internal/words"
	"kafsck/repair/plan"
)

// The operator confirms a loss because other brokers are said to keep the records. verifyLosses proves that a log loses no more
// than its actions declare, and verifyStarts that it ends where it is promised to. A holder is therefore tested against those
// two statements. That needs no file, so it also protects the patches, each of which sees only its own broker.

// checkHolders refuses a plan that counts on a replica which lacks the records after the actions that are carried out.
func (l *layout) checkHolders() error {
	roots := map[int32][]*root{}
	for _, r := range l.roots {
		if r.Broker != nil {
			lists.AppendAt(roots, *r.Broker, r)
		}
	}
	lacked := map[at][]extent{}
	for _, a := range l.todo {
		claims := slices.Clone(a.Loses)
		if c := a.Committed; c != nil {
			claims = append(claims, plan.PlanLoss{From: c.From, To: c.To, HeldBy: slices.Concat(c.HeldBy, c.Uncompared)})
		}
		for _, claim := range claims {
			for _, id := range claim.HeldBy {
				for _, r := range roots[id] {
					log := at{r, a.Partition}
					if _, isKnown := lacked[log]; !isKnown {
						lacked[log] = l.removedFrom(log)
					}
					if spans.OverlapsSorted(lacked[log], claim.From, claim.To) || l.endsBelow(log, claim.To) {
						return refused("action %s says that broker %d keeps %s of %s, but that replica lacks them after this plan. Make a new plan; nothing was written",
							a.ID, id, words.Offsets(claim.From, claim.To), a.Partition)
					}
				}
			}
		}
	}
	return nil
}

// removedFrom returns the merged offsets that leave a broker with the actions on a partition in one of its log directories.
func (l *layout) removedFrom(log at) (removed []extent) {
	for _, a := range l.todoFor[log] {
		for loss := range lists.Pointers(a.Loses) {
			if !l.plan.StaysOnBroker(a, loss) {
				removed = append(removed, extent{From: loss.From, To: loss.To})
			}
		}
	}
	return spans.Merge(removed)
}

// endsBelow reports whether a promise that is in force lets a log end below an offset.
func (l *layout) endsBelow(log at, offset int64) bool {
	p := l.promises[log]
	return p != nil && p.LogEndOffset < offset && !l.isCut(p) && !slices.ContainsFunc(p.Actions, l.isLeft)
}
