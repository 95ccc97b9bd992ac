package loss

import (
	"math"

	"kafsck/diff"
	"kafsck/incident/internal/model"
	"kafsck/internal/base/spans"
	"kafsck/replica"
)

// reportedFor returns the gone records of a holder that no other one reports. That is the first holder of a record,
// unless two forks have it, and the later holder shows a better outcome of its transaction.
func reportedFor(holders []*model.Copy, i int, gone map[int][]diff.Gone, resent map[int][]replica.Span) ([]diff.Gone, error) {
	h := holders[i]
	mine := gone[h.Index]
	for k, other := range holders {
		if k == i || k > i && !h.Log.HasTransactions() {
			continue
		}
		// The retry of the other's record does not stand for an equal one of another producer.
		reported, err := heldBy(other, h, subtract(mine, resent[other.Index]))
		if err != nil {
			return nil, err
		}
		if k > i {
			theirs := gone[other.Index]
			equal, err := heldBy(h, other, theirs)
			if err != nil {
				return nil, err
			}
			reported = spans.Intersect(reported, diff.SpansOf(subtract(theirs, equal)))
		}
		mine = subtract(mine, reported)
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
