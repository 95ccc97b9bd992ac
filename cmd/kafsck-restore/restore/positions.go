package restore

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"kafsck/broker/groupreset"
	"kafsck/cmd/kafsck-restore/cluster"
	"kafsck/internal/words"
	"kafsck/records/receipt"
)

// checkPositions finds the groups whose positions are from an earlier topic with the same name. Kafka removes such
// positions when it deletes a topic, but a crash can undo that. They are recognised by being beyond the log end, or by
// being those that the export has. Neither is possible once the records have been sent, or the client has moved on.
func (r *Restore) checkPositions(ctx context.Context) error {
	var places []cluster.Place
	former := map[groupreset.Reset]bool{}
	for p := range r.All() {
		if p.log != nil && p.redirected() {
			places = append(places, cluster.Place{Topic: p.topic.Live, Number: p.Lost.Number})
			p.addFormerPositions(former)
		}
	}
	isOutdated := func(group string, at cluster.Place, position int64) bool {
		isFormer := former[groupreset.Reset{Group: group, Topic: at.Topic.Name, Partition: at.Number, Offset: position}]
		return isFormer || r.wasBeyond(group, at, position)
	}
	outdated, _, err := r.groupsBeyond(ctx, places, isOutdated)
	if err != nil {
		return err
	}
	r.Outdated = slices.DeleteFunc(outdated, func(g *Group) bool { return slices.Contains(r.Unmoved, g.ID) })
	if names := IDs(r.Outdated); len(names) > 0 && !r.ResetsGroups {
		r.Problems = append(r.Problems, Problem{Check: CheckGroups,
			Text: words.Plural(len(names), "Group ", "Groups ") + words.Some(names, 5) + " would skip restored records, because of positions that are left from an earlier topic."})
	}
	return ctx.Err()
}

// addFormerPositions adds the last positions of the groups in a deleted topic. It adds none once the new log has some of
// the old records, because a group that reads those is likely to stop at the same offset again.
func (p *Partition) addFormerPositions(former map[groupreset.Reset]bool) {
	outcomes := p.Outcomes()
	hasOldRecords := p.run.Export.Adopts || outcomes[receipt.Restored]+outcomes[receipt.Present] > 0
	if !p.Lost.TopicGone() || hasOldRecords {
		return
	}
	for _, x := range p.Lost.Readers {
		if x.Kind == groupreset.Consumer && x.Position > 0 {
			former[groupreset.Reset{Group: x.ID(), Topic: x.Topic, Partition: x.Partition, Offset: x.Position}] = true
		}
	}
}

// positionTest reports whether something holds for the position of a group.
type positionTest func(group string, at cluster.Place, position int64) bool

// groupsBeyond returns the groups with a position after the end of one of the logs, each with the moves to the log
// start. isOutdated, if not nil, adds others. unread names the groups whose positions could not be read.
func (r *Restore) groupsBeyond(ctx context.Context, places []cluster.Place, isOutdated positionTest) (beyond []*Group, unread []string, err error) {
	if len(places) == 0 {
		return nil, nil, nil
	}
	ends := map[cluster.Place]int64{}
	listed := r.client.Groups(ctx)
	for _, id := range slices.Sorted(maps.Keys(listed)) {
		g := &Group{Group: cluster.Group{ID: id, Kind: groupreset.Consumer}, Active: listed[id].Active, outdated: map[cluster.Place]int64{}}
		live, err := r.client.Positions(ctx, g.Group, places)
		if err != nil {
			unread = append(unread, id)
			continue
		}
		for _, at := range places {
			outdated := isOutdated != nil && isOutdated(id, at, live[at].Offset)
			if live[at].Offset <= ends[at] && !outdated {
				continue
			}
			// The end is read after the position, because a running group follows a growing log.
			start, end, err := r.client.Log(at.Topic, at.Number).Bounds(ctx, true)
			if err != nil {
				return nil, nil, err
			}
			ends[at] = end
			if live[at].Offset > end || (outdated && live[at].Offset > start) {
				g.outdated[at] = start
				g.Moves = append(g.Moves, groupreset.Done{Group: id, Kind: g.Kind, Topic: at.Topic.Name, Partition: at.Number, From: live[at].Offset, To: start})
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

// positionsOf returns the positions of a group in the topics that it has committed to, and in some more.
func (r *Restore) positionsOf(ctx context.Context, g cluster.Group, more []string) (map[cluster.Place]groupreset.Position, error) {
	names, _ := r.client.TopicsOf(ctx, g.ID) // the live check reports a group that cannot be read
	if names = append(names, more...); len(names) == 0 {
		return nil, nil
	}
	_, topics, err := r.client.Describe(ctx, names)
	if err != nil {
		return nil, err
	}
	return r.client.Positions(ctx, g, placesOf(topics))
}

func placesOf(topics map[string]*cluster.Topic) (places []cluster.Place) {
	for _, t := range topics {
		for number := range t.Partitions {
			places = append(places, cluster.Place{Topic: t, Number: number})
		}
	}
	return places
}

// addLateCommits adds to a plan the groups that are beyond a log end. A client that has run through the crash commits
// its old position after the start, so no disk could show it.
func (r *Restore) addLateCommits(ctx context.Context) error {
	ends := map[place]int64{}
	for id := range r.client.Groups(ctx) {
		positions, _ := r.positionsOf(ctx, cluster.Group{ID: id, Kind: groupreset.Consumer}, nil) // the live check reports a group that cannot be read
		for at, position := range positions {
			wasBeyond := r.wasBeyond(id, at, position.Offset)
			if (position.Offset <= ends[placeOf(at)] && !wasBeyond) || r.replacesDeleted(at.Topic.Name) {
				continue
			}
			// The end is read after the position, because a running group follows a growing log.
			_, end, err := r.client.Log(at.Topic, at.Number).Bounds(ctx, true)
			ends[placeOf(at)] = end
			if err != nil || (position.Offset <= end && !wasBeyond) {
				continue
			}
			fork, _, err := r.crashEnd(ctx, at)
			reader := groupreset.ReaderOf(groupreset.Reset{Group: id, Topic: at.Topic.Name, Partition: at.Number, Offset: fork})
			reader.File = r.Export.Crash.File
			r.late = append(r.late, reader)
			if err := cmp.Or(err, r.Export.Attach(reader)); err != nil {
				return err
			}
		}
	}
	r.Partitions = r.Export.Partitions
	r.Topics = nil
	return r.describe(ctx)
}

// crashEnd returns the end of a log after a crash. If no file has it, it is where the records after the plan's
// inputs begin.
func (r *Restore) crashEnd(ctx context.Context, at cluster.Place) (end int64, crashed bool, err error) {
	end, crashed = r.Export.CrashEnds[fmt.Sprint(at.Topic.Name, "-", at.Number)]
	if crashed || r.Export.Crash == nil {
		return end, crashed, nil
	}
	end, err = r.client.Log(at.Topic, at.Number).FirstSince(ctx, r.Export.Crash.EvidenceMs)
	return max(end, 0), true, err
}

func (r *Restore) replacesDeleted(topic string) bool {
	return slices.ContainsFunc(r.Topics, func(t *Topic) bool { return t.Name == topic && t.Live != nil && t.Partitions[0].Lost.TopicGone() })
}
