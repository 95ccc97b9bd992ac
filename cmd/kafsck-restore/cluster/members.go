package cluster

import (
	"context"
	"maps"
	"slices"
	"time"

	"kafsck/broker/groupreset"
	"kafsck/internal/words"
)

// AwaitStopped waits until some groups have no members, and reports whether any has lost them. A consumer that was
// killed, or stopped while its coordinator was down, remains a member until its session times out. A run waits for each
// group once, and no longer than until the group shows by its commits that it is running.
func (c *Client) AwaitStopped(ctx context.Context, ids []string) (anyStopped bool) {
	waiting := map[string]*commitWatch{}
	for _, id := range ids {
		if !slices.Contains(c.awaitedGroups, id) {
			c.awaitedGroups = append(c.awaitedGroups, id)
			waiting[id] = &commitWatch{}
		}
	}
	deadline := time.Now().Add(c.Patience)
	for len(waiting) > 0 && time.Now().Before(deadline) {
		done := c.Outages.await("the members of " + words.Some(slices.Sorted(maps.Keys(waiting)), 3) + " to stop or time out")
		err := Pause(ctx, min(c.Patience/20, 500*time.Millisecond))
		done()
		if err != nil {
			break
		}
		listed := c.Groups(ctx)
		for id, watch := range waiting {
			anyStopped = anyStopped || !listed[id].Active
			if !listed[id].Active || watch.keepsCommitting(ctx, c, id) {
				delete(waiting, id)
			}
		}
	}
	return anyStopped
}

// commitWatch follows the sum of a group's positions.
type commitWatch struct{ sums []int64 }

// keepsCommitting reads the positions, and reports whether they have changed twice. A single change may be the last
// commit of a consumer that is stopping.
func (w *commitWatch) keepsCommitting(ctx context.Context, c *Client, id string) bool {
	var sum int64
	err := c.committedOffsets(ctx, id, nil, func(_ string, _ [16]byte, _ int32, _ int16, at groupreset.Position) error {
		sum += at.Offset
		return nil
	})
	if err == nil {
		w.sums = slices.Compact(append(w.sums, sum))
	}
	return len(w.sums) > 2
}
