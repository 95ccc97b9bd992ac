package loss

import (
	"math"

	"kafsck/diff"
	"kafsck/incident/model"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// reportedFor returns the gone records of a holder that no other one reports. That is the first holder of a record,
// unless two forks have it, and the later holder shows a better outcome of its transaction.
//
// unreported has, by copy, the offsets whose records an earlier holder has but does not report: the leader has a retry,
// which stands for no equal record of another producer, or a later holder reports them. Those of this holder are added.
func reportedFor(holders []*model.Copy, i int, gone map[int][]diff.Gone, unreported map[int][]replica.Span) ([]diff.Gone, error) {
	h := holders[i]
	mine := gone[h.Index]
	for _, earlier := range holders[:i] {
		reported, err := heldBy(earlier, h, subtract(mine, unreported[earlier.Index]))
		if err != nil {
			return nil, err
		}
		mine = subtract(mine, reported)
	}
	if !h.Log.HasTransactions() {
		return mine, nil
	}
	for _, later := range holders[i+1:] {
		theirs := gone[later.Index]
		held, err := heldBy(later, h, mine)
		if err != nil {
			return nil, err
		}
		asGood, err := heldBy(h, later, theirs)
		if err != nil {
			return nil, err
		}
		better := spans.Intersect(held, diff.SpansOf(subtract(theirs, asGood)))
		unreported[h.Index] = spans.Merge(append(unreported[h.Index], better...))
		mine = subtract(mine, better)
	}
	return mine, nil
}

// heldBy returns the offsets at which an export from one copy would save the listed records of another.
func heldBy(c, holder *model.Copy, list []diff.Gone) ([]replica.Span, error) {
	held, err := diff.Held(holder.Content(), c.Content(), diff.SpansOf(list))
	if err != nil {
		return nil, err
	}
	unended, err := diff.Unended(c.Content(), holder.Content(), held)
	if len(unended) == 0 {
		return held, err
	}
	return spans.Intersect(held, spans.Gaps(unended, 0, math.MaxInt64)), err
}
