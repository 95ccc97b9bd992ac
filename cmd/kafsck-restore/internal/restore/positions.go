package restore

import (
	"context"
	"errors"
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
	starts, ends := map[cluster.Place]int64{}, map[cluster.Place]int64{}
	for p := range r.All() {
		if p.log == nil || !p.redirected() {
			continue
		}
		start, end, err := p.log.Bounds(ctx, true)
		if err != nil {
			return &PartitionError{p.Lost.Name(), err}
		}
		at := cluster.Place{Topic: p.topic.Live, Number: p.Lost.Number}
		places, starts[at], ends[at] = append(places, at), start, end
	}
	if len(places) == 0 {
		return nil
	}
	var names, unread []string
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
			// A running group may have read records that were written after the first look.
			if _, ends[at], err = r.client.Log(at.Topic, at.Number).Bounds(ctx, true); err != nil {
				return err
			}
			if live[at].Offset > ends[at] {
				g.outdated[at] = starts[at]
				g.Moves = append(g.Moves, groupreset.Done{Group: id, Topic: at.Topic.Name, Partition: at.Number, From: live[at].Offset, To: starts[at]})
			}
		}
		if len(g.Moves) > 0 {
			r.Outdated, names = append(r.Outdated, g), append(names, id)
		}
	}
	if len(unread) > 0 {
		r.Warnings = append(r.Warnings, Problem{Check: CheckGroups,
			Text: "The positions of " + words.Some(unread, 5) + " could not be read. A group that still has a position in the earlier topic would skip records."})
	}
	if len(names) > 0 && !r.ResetsGroups {
		r.Problems = append(r.Problems, Problem{Check: CheckGroups,
			Text: words.Plural(len(names), "Group ", "Groups ") + words.Some(names, 5) + " would skip restored records, because of positions that are left from an earlier topic."})
	}
	return ctx.Err()
}

// MoveOutdated moves the groups in r.Outdated to the log start. It must succeed before any record is sent.
func (r *Restore) MoveOutdated(ctx context.Context) error {
	for _, g := range r.Outdated {
		err := r.client.Move(ctx, g.Group, g.outdated)
		if errors.Is(err, cluster.ErrActive) {
			return fmt.Errorf("group %s would skip restored records, and cannot be moved back while it has members. Stop its consumers; "+
				"one that was killed remains a member until its session times out", g.ID)
		} else if err != nil {
			return fmt.Errorf("group %s would skip restored records, and cannot be moved back: %w", g.ID, err)
		}
		g.Moved, g.Active = true, false
	}
	return nil
}
