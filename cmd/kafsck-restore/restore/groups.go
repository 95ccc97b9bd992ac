package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"kafsck/broker/groupreset"
	"kafsck/cmd/kafsck-restore/cluster"
	"kafsck/internal/lists"
	"kafsck/records/receipt"
)

// Group is a group of the export, judged by its positions on the live cluster.
type Group struct {
	cluster.Group
	// Active means that the group has members, so its offsets cannot be reset.
	Active bool
	// Moves are the resets that the group needs. Moved is set once this run has made them.
	Moves []groupreset.Done
	Moved bool
	// Rewinds means that the group is a pipeline that has to write lost output again.
	Rewinds bool
	// Earlier are the moves of earlier runs.
	Earlier []groupreset.Done
	// Memberless means that the group has never had members, so its consumer may keep its position elsewhere.
	Memberless bool
	// Err says why the group could not be judged or moved.
	Err error
	// Streams and Pipeline are set if the group is such an application.
	Streams  *Streams
	Pipeline *Pipeline
	// Spared means that the group skips restored copies. ToSkip counts those that are yet to be sent, and Lags means
	// that the group has other records to read first.
	Spared, Lags bool
	ToSkip       int64
	// Unmoved means that the operator has declined its reset.
	Unmoved bool
	// ReadsRemoved means that it had read a deleted topic.
	ReadsRemoved bool
	// Facts are filled in by Restore.Describe.
	Facts receipt.Group

	readers  []groupReader
	outdated map[cluster.Place]int64 // the new positions of a group in Restore.Outdated
}

// groupReader is what one file says about a group in one partition.
type groupReader struct {
	groupreset.Reader
	partition *Partition
	place     cluster.Place
	live      groupreset.Position
	// settled means that an earlier run has dealt with it. The group may still be moved forwards, but not back again.
	settled  bool
	declined int64 // as in groupreset.Done
	// deleted are the offsets over which it cannot go back, because the log starts after them.
	deleted receipt.Span
}

// IDs returns the ids of some groups.
func IDs(groups []*Group) (ids []string) {
	for _, g := range groups {
		ids = append(ids, g.ID)
	}
	return ids
}

// Open reports whether the group may still skip records.
func (g *Group) Open() bool {
	unmoved := len(g.Moves) > 0 && !g.Moved
	return g.Err != nil || unmoved || g.AwaitsChoice()
}

// IsConcerned reports whether the files or the flags ask for something about the group, whatever its positions are.
func (g *Group) IsConcerned() bool {
	isApplication := g.Streams != nil || g.Pipeline != nil
	return isApplication || len(g.readers) > 0 || g.Open()
}

// AwaitsChoice reports whether the group is a pipeline whose topics wait for a Choice.
func (g *Group) AwaitsChoice() bool { return g.Pipeline != nil && len(g.Pipeline.Held) > 0 }

// Limits returns the highest positions from which the group skips nothing.
func (g *Group) Limits() []groupreset.Offset {
	var lowest groupreset.Doubt
	for _, x := range g.readers {
		if x.partition.Lost.TopicGone() {
			lowest.Include(x.Topic, x.Partition, 0)
		} else if x.Fork < math.MaxInt64 {
			lowest.Include(x.Topic, x.Partition, x.Fork)
		}
	}
	for _, m := range slices.Concat(g.Earlier, g.Moves) {
		lowest.Include(m.Topic, m.Partition, m.To)
	}
	return lowest.Rerun
}

// MustStop reports whether the group must have no members while the records are sent.
func (g *Group) MustStop() bool { return g.ToSkip > 0 || g.Streams != nil && g.Streams.MustStop }

// AtRisk reports whether the group needs a reset now, or may need one by the time the records have been sent.
func (g *Group) AtRisk() bool {
	return g.Open() || slices.ContainsFunc(g.readers, func(x groupReader) bool { return !x.settled && x.Risk == groupreset.Open })
}

// MayHaveReadOn reports whether the group is to go back only because its commit has no leader epoch. It may have read the new
// records up to its position.
func (g *Group) MayHaveReadOn() bool {
	return slices.ContainsFunc(g.readers, func(x groupReader) bool {
		isUnproved := x.Risk == groupreset.Open && x.live.Epoch < 0
		return isUnproved && g.moveOf(&x) != nil
	})
}

// Groups judges the groups that read the selected partitions, and adds those of r.Outdated. It changes nothing.
func (r *Restore) Groups(ctx context.Context) ([]*Group, error) {
	byID := map[cluster.Group]*Group{}
	var groups []*Group
	var names []string
	group := func(name string, kind groupreset.Kind) *Group {
		id := cluster.Group{ID: name, Kind: kind}
		if byID[id] == nil {
			byID[id] = &Group{Group: id, Spared: kind == groupreset.Consumer && slices.Contains(r.Spare, name), Unmoved: slices.Contains(r.Unmoved, name)}
			groups = append(groups, byID[id])
		}
		return byID[id]
	}
	for _, a := range r.Streams {
		g := group(a.Group, groupreset.Consumer)
		g.Streams = a
		g.Spared = a.Spared
	}
	for _, x := range r.Pipelines {
		g := group(x.ID(), groupreset.Consumer)
		g.Pipeline = x
		g.Spared = false
	}
	for p := range r.All() {
		for _, x := range p.Lost.Readers {
			group(x.ID(), x.Kind).addReader(p, x)
			names = append(names, p.Lost.Topic)
		}
	}
	listed := r.client.Groups(ctx)
	unlisted, err := r.unlistedReaders(ctx, listed)
	if err != nil {
		return nil, err
	}
	for _, x := range unlisted {
		group(x.Group, x.Kind).addReader(x.partition, x.Reader)
		names = append(names, x.Topic)
	}
	if len(r.Export.CrashFiles) > 0 { // a client of any group may have run through the crash
		for id := range listed {
			group(id, groupreset.Consumer)
		}
	}
	for _, m := range lists.Filter(r.DryRun.Resets, r.isSelected) {
		group(m.Group, m.Kind)
	}
	for _, o := range r.Outdated {
		group(o.ID, o.Kind)
	}
	slices.SortFunc(groups, func(a, b *Group) int { return cmp.Compare(a.ID, b.ID) })
	if len(groups) == 0 {
		return nil, nil
	}
	_, topics, err := r.client.Describe(ctx, names)
	if err != nil {
		return nil, err
	}
	for _, g := range groups {
		g.Active = listed[g.ID].Active
		g.Memberless = listed[g.ID].Memberless && g.Streams == nil
		g.place(topics)
		g.Err = r.judge(ctx, g)
	}
	for _, o := range r.Outdated {
		if g := byID[o.Group]; !g.Spared || len(g.readers) == 0 {
			g.Moved = o.Moved && len(g.Moves) == 0
			g.Moves = append(g.Moves, o.Moves...)
		}
	}
	return groups, ctx.Err()
}

func (g *Group) addReader(p *Partition, x groupreset.Reader) {
	g.ReadsRemoved = g.ReadsRemoved || p.Lost.Removed != nil
	settled := slices.ContainsFunc(p.resetsFor(x.File), func(d groupreset.Done) bool { return d.Settles(x) })
	g.readers = append(g.readers, groupReader{Reader: x, partition: p, settled: settled || p.wasMovedForSameFork(x)})
	for _, d := range p.allResets() {
		if d.Moved && d.Settles(x) && !slices.Contains(g.Earlier, d) {
			g.Earlier = append(g.Earlier, d)
		}
	}
}

// wasMovedForSameFork reports whether a run has moved a group for another export of the same truncation. The group has then read
// or skipped what it should, and a further reset would only repeat records.
func (p *Partition) wasMovedForSameFork(x groupreset.Reader) bool {
	return x.Epoch >= 0 && x.Rewind == nil && slices.ContainsFunc(p.Lost.Readers, func(other groupreset.Reader) bool {
		isSameFork := other.Fork == x.Fork && other.Epoch == x.Epoch
		return isSameFork && slices.ContainsFunc(p.resetsFor(other.File), func(d groupreset.Done) bool {
			return d.Moved && d.Settles(x) && d.Settles(other)
		})
	})
}

// place finds the live partitions. A topic that was deleted or created again has other offsets. It is left out, unless
// it is the one that gets the records of a deleted topic.
func (g *Group) place(topics map[string]*cluster.Topic) {
	for i := range g.readers {
		x := &g.readers[i]
		x.place = cluster.Place{Topic: topics[x.partition.Lost.Topic], Number: x.partition.Lost.Number}
	}
	g.readers = slices.DeleteFunc(g.readers, func(x groupReader) bool {
		return !x.partition.isIn(x.place.Topic) && !x.partition.reachesReaders()
	})
}

// judge reads the group's positions and decides which of them have to move. It gives each partition at most one move.
func (r *Restore) judge(ctx context.Context, g *Group) error {
	if !g.hasWork() {
		return nil
	}
	var places []cluster.Place
	for _, x := range g.readers {
		if t := x.place.Topic; t.Partitions == nil {
			return fmt.Errorf("topic %s: %w", t.Name, t.Err)
		}
		places = lists.AppendNew(places, x.place)
	}
	live, err := r.client.Positions(ctx, g.Group, places)
	if err != nil {
		return fmt.Errorf("reading its committed offsets: %w", err)
	}
	for i := range g.readers {
		x := &g.readers[i]
		x.live = live[x.place]
		to, needed, err := r.target(ctx, x)
		if err != nil {
			return x.partition.failure(err)
		}
		if !needed {
			continue
		}
		g.Rewinds = g.Rewinds || x.Rewind != nil
		if move := g.moveOf(x); move != nil {
			move.To = min(move.To, to)
		} else {
			g.Moves = append(g.Moves, x.done(to, true))
		}
	}
	slices.SortFunc(g.Moves, func(a, b groupreset.Done) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	if g.Unmoved {
		for i := range g.readers {
			if move := g.moveOf(&g.readers[i]); move != nil {
				g.readers[i].declined = max(move.Back(), 0)
			}
		}
		g.Moves = nil
	}
	if g.Spared {
		return r.spare(ctx, g)
	}
	return nil
}

func (g *Group) hasWork() bool {
	return slices.ContainsFunc(g.readers, func(x groupReader) bool { return !x.settled || g.Spared })
}

// moveOf returns the group's move in the partition of a reader, or nil. It leaves out those of MoveOutdated.
func (g *Group) moveOf(x *groupReader) *groupreset.Done {
	if i := slices.IndexFunc(g.Moves, func(d groupreset.Done) bool { return d.Moved && d.Settles(x.Reader) }); i >= 0 {
		return &g.Moves[i]
	}
	return nil
}

// moveIn returns the move that takes the group furthest back in a partition, or nil.
func (g *Group) moveIn(at place) *groupreset.Done {
	moves := lists.Filter(g.Moves, at.has)
	if len(moves) == 0 {
		return nil
	}
	return new(slices.MinFunc(moves, func(a, b groupreset.Done) int { return cmp.Compare(a.To, b.To) }))
}

// target returns the position that one reader asks for.
func (r *Restore) target(ctx context.Context, x *groupReader) (to int64, needed bool, err error) {
	if x.settled {
		return 0, false, nil
	}
	log := r.client.Log(x.place.Topic, x.place.Number)
	if x.Reader, err = x.partition.narrowed(ctx, x.Reader, log); err != nil {
		return 0, false, err
	}
	to, needed = x.Target(x.live)
	if x.hasReadOn() && r.Duplicates == AllowDuplicates {
		to = x.Rewind.To
	} else if !needed {
		return 0, false, nil
	}
	// A position below the log start would leave the group to auto.offset.reset.
	start, _, err := log.Bounds(ctx, false)
	x.deleted = receipt.Span{From: to, To: min(start, x.live.Offset)}
	// Nothing is left to read again if the log starts at the position, as a repartition topic soon does.
	needed = x.live.Offset < 0 || to >= start || start < x.live.Offset
	return max(to, start), needed, err
}

// hasReadOn reports whether a rewind would also repeat what the pipeline has read since the files were copied.
func (x *groupReader) hasReadOn() bool {
	return !x.settled && x.Rewind != nil && x.live.Offset > max(x.Rewind.Position, x.Rewind.To)
}

// narrowed adjusts a reader from the export for lost records that are back at their original offsets, after a repair or
// another election. Those offsets were not reused. A position from an adoption holds only if they are back.
func (p *Partition) narrowed(ctx context.Context, x groupreset.Reader, log *cluster.Log) (groupreset.Reader, error) {
	if x.AdoptedMs > 0 {
		// If the log lacks the old records, the plan was not applied, and the position would skip others.
		firstNew, err := log.FirstSince(ctx, x.AdoptedMs)
		if firstNew < x.Fork {
			x = groupreset.Reader{File: x.File, Group: x.Group, Kind: x.Kind, Topic: x.Topic, Partition: x.Partition, Fork: math.MaxInt64, Risk: groupreset.Safe}
		}
		return x, err
	}
	if x.Position < 0 || x.Rewind != nil {
		return x, nil
	}
	fork, err := p.liveFork(ctx, log, x.Fork)
	reused := slices.ContainsFunc(p.Lost.Ranges(), func(l receipt.Loss) bool { return l.To == nil || *l.To > fork })
	return x.WithFork(fork, reused), err
}

// liveFork returns the offset up to which the live log has the lost records at their original offsets, starting at
// fork. If two histories have lost the same offsets, at most one is back, and a group may have read the other.
func (p *Partition) liveFork(ctx context.Context, log *cluster.Log, fork int64) (int64, error) {
	reached := fork
	limit := int64(math.MaxInt64)
	for l := range lists.Pointers(p.Lost.Ranges()) {
		hasEpoch := len(l.Epochs) > 0 && slices.Max(l.Epochs) >= 0
		endsBefore := l.To != nil && *l.To <= fork
		if l.From == nil || endsBefore || !hasEpoch {
			continue
		}
		end, err := p.inPlaceUpTo(ctx, log, l)
		if err != nil {
			return fork, err
		}
		if *l.From <= reached {
			reached = max(reached, end)
		}
		if l.To == nil || end < *l.To {
			limit = min(limit, max(*l.From, end))
		}
	}
	return max(fork, min(reached, limit)), nil
}

// endOfEpochs returns the offset up to which a log has records of some epochs, or -1.
func endOfEpochs(ctx context.Context, log *cluster.Log, epochs []int32) (int64, error) {
	end, epoch, err := log.EndOfEpoch(ctx, slices.Max(epochs))
	if err != nil || !slices.Contains(epochs, epoch) {
		return -1, err
	}
	// A leader answers with its log start for any epoch whose records it has deleted, as it soon has in a
	// repartition topic. That does not show which records had those offsets.
	start, _, err := log.Bounds(ctx, false)
	if start >= end {
		return -1, err
	}
	return end, err
}

func (x *groupReader) done(to int64, moved bool) groupreset.Done {
	return groupreset.Done{Group: x.Group, Kind: x.Kind, Topic: x.partition.Lost.Topic, Partition: x.partition.Lost.Number, From: x.live.Offset, To: to, Moved: moved, Declined: x.declined}
}

// ResetGroups moves the stopped groups that need a reset or are spared. After each group it calls save, which must write the
// receipt. Only the receipt keeps a later run from moving a group again after it has resumed reading.
func (r *Restore) ResetGroups(ctx context.Context, groups []*Group, save func() error) error {
	for _, g := range groups {
		if waits := (g.Active || g.AwaitsChoice()) && !g.Unmoved; waits || g.Err != nil || !g.hasWork() {
			continue
		}
		to := map[cluster.Place]int64{}
		settled := make([]groupreset.Done, len(g.readers))
		for i, x := range g.readers {
			// A stopped group that needs no reset is settled too: it will pass the fork by reading the new records.
			settled[i] = x.done(x.live.Offset, false)
			if move := g.moveOf(&x); move != nil {
				settled[i] = *move
				to[x.place] = move.To
			}
		}
		if len(to) > 0 {
			switch err := r.client.Move(ctx, g.Group, to); {
			case ctx.Err() != nil && err != nil:
				return ctx.Err()
			case errors.Is(err, cluster.ErrActive):
				g.Active = true
				continue
			case err != nil:
				g.Err = fmt.Errorf("moving it: %w", err)
				continue
			}
		}
		for i, x := range g.readers {
			if made := x.partition.resets; (settled[i].Moved || !x.settled) && !slices.Contains(made[x.File], settled[i]) {
				made[x.File] = append(made[x.File], settled[i])
			}
		}
		if len(to) > 0 {
			g.Moved = true
			if err := save(); err != nil {
				return err
			}
		}
	}
	return save()
}
