package restore

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"kafsck/cmd/kafsck-restore/internal/cluster"
	"kafsck/internal/admin/groupreset"
	"kafsck/internal/base/words"
)

// checkPositions finds the groups whose positions are from an earlier topic with the same name. Kafka removes such
// positions when it deletes a topic, but a crash can undo that. They are recognised by being beyond the log end, which
// is no longer possible once the records have been sent.
func (r *Restore) checkPositions(ctx context.Context) error {
	var places []cluster.Place
	for p := range r.All() {
		if p.log != nil && p.redirected() {
			places = append(places, cluster.Place{Topic: p.topic.Live, Number: p.Lost.Number})
		}
	}
	outdated, _, err := r.groupsBeyond(ctx, places)
	if err != nil {
		return err
	}
	r.Outdated = slices.DeleteFunc(outdated, func(g *Group) bool { return slices.Contains(r.Unmoved, g.ID) })
	var names []string
	for _, g := range r.Outdated {
		names = append(names, g.ID)
	}
	if len(names) > 0 && !r.ResetsGroups {
		r.Problems = append(r.Problems, Problem{Check: CheckGroups,
			Text: words.Plural(len(names), "Group ", "Groups ") + words.Some(names, 5) + " would skip restored records, because of positions that are left from an earlier topic."})
	}
	return ctx.Err()
}

// groupsBeyond returns the groups with a position after the end of one of the logs, each with the moves to the log
// start. unread names the groups whose positions could not be read.
func (r *Restore) groupsBeyond(ctx context.Context, places []cluster.Place) (beyond []*Group, unread []string, err error) {
	if len(places) == 0 {
		return nil, nil, nil
	}
	ends := map[cluster.Place]int64{}
	active := r.client.ActiveGroups(ctx)
	for _, id := range slices.Sorted(maps.Keys(active)) {
		g := &Group{Group: cluster.Group{ID: id, Kind: groupreset.Consumer}, Active: active[id], outdated: map[cluster.Place]int64{}}
		live, err := r.client.Positions(ctx, g.Group, places)
		if err != nil {
			unread = append(unread, id)
			continue
		}
		for _, at := range places {
			if live[at].Offset <= ends[at] {
				continue
			}
			// The end is read after the position, because a running group follows a growing log.
			start, end, err := r.client.Log(at.Topic, at.Number).Bounds(ctx, true)
			if err != nil {
				return nil, nil, err
			}
			if ends[at] = end; live[at].Offset > end {
				g.outdated[at] = start
				g.Moves = append(g.Moves, groupreset.Done{Group: id, Topic: at.Topic.Name, Partition: at.Number, From: live[at].Offset, To: start})
			}
		}
		if len(g.Moves) > 0 {
			beyond = append(beyond, g)
		}
	}
	return beyond, unread, ctx.Err()
}

// MoveOutdated moves the groups in r.Outdated to the log start. It must succeed before any record is sent.
func (r *Restore) MoveOutdated(ctx context.Context) error {
	for _, g := range r.Outdated {
		if err := r.client.Move(ctx, g.Group, g.outdated); err != nil {
			return fmt.Errorf("group %s would skip restored records, and cannot be reset: %w", g.ID, err)
		}
		g.Moved, g.Active = true, false
	}
	return nil
}
