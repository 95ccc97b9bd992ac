package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"kafsck/cmd/kafsck-restore/internal/cluster"
	"kafsck/internal/admin/groupreset"
	"kafsck/internal/formats/receipt"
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
	// Earlier counts the positions that an earlier run has moved.
	Earlier int
	// Err says why the group could not be judged or moved.
	Err error
	// Streams and Pipeline are set if the group is such an application.
	Streams  *Streams
	Pipeline *Pipeline
	// Spared means that the group skips restored copies. ToSkip counts those that are yet to be sent, and Lags means
	// that the group has other records to read first.
	Spared, Lags bool
	ToSkip       int64
	// Unsaved counts the lost offsets that the group may not have read, and that the export lacks or no reset brings back.
	Unsaved int64
	// Unmoved means that the operator has declined its reset.
	Unmoved bool
	// AfterCrash means that records may be on no disk, and ReadsRemoved that the records are those of a deleted topic.
	AfterCrash, ReadsRemoved bool
	// Repeats counts the duplicates of a pipeline that its transactions in the export do not show.
	Repeats int64

	joined   *int64 // the result of Twice, for several files
	twice    int64  // see Twice; without the effect of Moves and ToSkip
	readers  []groupReader
	outdated map[cluster.Place]int64 // the new positions of a group in Restore.Outdated
}

// groupReader is a group's state in one partition.
type groupReader struct {
	groupreset.Reader
	partition *Partition
	place     cluster.Place
	live      groupreset.Position
}

// Open reports whether the group may still skip records.
func (g *Group) Open() bool {
	unmoved := len(g.Moves) > 0 && !g.Moved
	return g.Err != nil || unmoved || g.AwaitsChoice()
}

// AwaitsChoice reports whether the group is a pipeline whose topics wait for a Choice.
func (g *Group) AwaitsChoice() bool { return g.Pipeline != nil && len(g.Pipeline.Held) > 0 }

// Twice returns the highest number of records that the group processes a second time because of the restore and its resets.
func (g *Group) Twice() int64 {
	if g.joined != nil {
		return *g.joined
	}
	n := g.twice - g.ToSkip
	for _, m := range g.Moves {
		n += m.Back()
	}
	if g.outdated != nil { // it goes back over the copies, which twice counts too
		return max(g.twice, n-g.twice)
	}
	return max(n, 0)
}

// MustStop reports whether the group must have no members while the records are sent.
func (g *Group) MustStop() bool { return g.ToSkip > 0 || g.Streams != nil && g.Streams.MustStop }

// AtRisk reports whether the group needs a reset now, or may need one by the time the records have been sent.
func (g *Group) AtRisk() bool {
	return g.Open() || slices.ContainsFunc(g.readers, func(x groupReader) bool { return x.Risk == groupreset.Open })
}

// Groups judges the groups that the export lists for the selected partitions, and adds those of r.Outdated. It changes nothing.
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
		copies := p.countCopies()
		for _, x := range p.Lost.Readers() {
			g := group(x.ID(), x.Kind)
			g.twice += copies
			g.Unsaved += p.countUnsaved(x.ReadTo)
			if settled := g.noteEarlier(p, x); settled && !g.Spared {
				continue
			} else if settled { // it may still be moved forwards, but not back again
				x.Fork = math.MaxInt64
				x.Position = 0
				x.AdoptedMs = 0
			}
			g.readers = append(g.readers, groupReader{Reader: x, partition: p})
			names = append(names, p.Lost.Topic)
		}
	}
	active := r.client.ActiveGroups(ctx)
	ends := map[place]int64{}
	for id := range active {
		// A crash may have stopped any application before its next commit, and so has the deletion of its input.
		if known := byID[cluster.Group{ID: id, Kind: groupreset.Consumer}]; r.Export.AfterCrash || known != nil && r.OfRemovedRecords() {
			twice := r.Export.Rewritten[id]
			for _, x := range r.lags(ctx, id, ends) {
				group(id, groupreset.Consumer).twice += twice + max(x.end-x.position, 0)
				twice = 0
			}
		}
	}
	slices.SortFunc(groups, func(a, b *Group) int { return cmp.Compare(a.ID, b.ID) })
	if len(groups) == 0 {
		return r.Outdated, nil
	}
	_, topics, err := r.client.Describe(ctx, slices.Compact(slices.Sorted(slices.Values(names))))
	if err != nil {
		return nil, err
	}
	for _, g := range groups {
		g.AfterCrash = r.Export.AfterCrash
		g.ReadsRemoved = r.OfRemovedRecords()
		g.place(topics)
		g.Active, g.Err = active[g.ID], r.judge(ctx, g)
	}
	for _, o := range r.Outdated {
		if g := byID[o.Group]; g == nil {
			groups = append(groups, o)
		} else if !g.Spared {
			g.readers = nil
			g.outdated = o.outdated
			g.Moves = o.Moves
			g.Moved = o.Moved
		}
	}
	return groups, ctx.Err()
}

// noteEarlier takes in what earlier runs did with the group in a partition, and reports whether any has dealt with it.
func (g *Group) noteEarlier(p *Partition, x groupreset.Reader) (settled bool) {
	for _, d := range p.resetsMade() {
		if !d.Settles(x) {
			continue
		}
		settled = true
		g.twice += d.Back()
		if d.Moved {
			g.Earlier++
		}
	}
	return settled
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

// judge reads the group's positions and decides which of them have to move.
func (r *Restore) judge(ctx context.Context, g *Group) error {
	g.Moves = nil
	if len(g.readers) == 0 {
		return nil
	}
	var places []cluster.Place
	for _, x := range g.readers {
		if t := x.place.Topic; t.Partitions == nil {
			return fmt.Errorf("topic %s: %w", t.Name, t.Err)
		}
		places = append(places, x.place)
	}
	live, err := r.client.Positions(ctx, g.Group, places)
	if err != nil {
		return fmt.Errorf("reading its committed offsets: %w", err)
	}
	for i := range g.readers {
		x := &g.readers[i]
		x.live = live[x.place]
		log := r.client.Log(x.place.Topic, x.place.Number)
		if x.Reader, err = x.partition.narrowed(ctx, x.Reader, log); err != nil {
			return &PartitionError{x.partition.Lost.Name(), err}
		}
		to, ok := x.Target(x.live)
		if ok && g.Unmoved {
			g.Unsaved += max(x.done(to, false).Back(), 0)
		}
		if !ok || g.Unmoved {
			continue
		}
		// A position below the log start would leave the group to auto.offset.reset.
		start, _, err := log.Bounds(ctx, false)
		if err != nil {
			return &PartitionError{x.partition.Lost.Name(), err}
		}
		// Nothing is left to read again if the log starts at the position, as a repartition topic soon does.
		if x.live.Offset < 0 || to >= start || start < x.live.Offset {
			g.Moves = append(g.Moves, x.done(max(to, start), true))
			g.Rewinds = g.Rewinds || x.Rewind.Applies(x.live.Offset)
			g.Repeats += max(x.live.Offset-max(x.Position, to), 0)
		}
	}
	if g.Spared {
		return r.spare(ctx, g)
	}
	return nil
}

// narrowed adjusts a reader from the export for lost records that are back at their original offsets, after a repair or
// another election. Those offsets were not reused. A position from an adoption holds only if they are back.
func (p *Partition) narrowed(ctx context.Context, x groupreset.Reader, log *cluster.Log) (groupreset.Reader, error) {
	if x.AdoptedMs > 0 {
		// If the log lacks the old records, the plan was not applied, and the position would skip others.
		firstNew, err := log.FirstSince(ctx, x.AdoptedMs)
		if firstNew < x.Fork {
			x = groupreset.Reader{Group: x.Group, Kind: x.Kind, Topic: x.Topic, Partition: x.Partition, Fork: math.MaxInt64, Risk: groupreset.Safe}
		}
		return x, err
	}
	needed, err := p.needsRewind(ctx, log, x.Rewind)
	if err != nil {
		return x, err
	} else if !needed {
		x.Rewind = nil
	}
	fork, err := p.liveFork(ctx, log, x.Fork)
	reused := slices.ContainsFunc(p.Lost.Ranges(), func(l receipt.Loss) bool { return l.To == nil || *l.To > fork })
	return x.WithFork(fork, reused), err
}

// needsRewind reports whether a rewind still applies on the live cluster. It does not if the input is lost as well,
// because the input's offsets have been reused and the restore sends it again. r may be nil.
func (p *Partition) needsRewind(ctx context.Context, log *cluster.Log, r *groupreset.Rewind) (bool, error) {
	if r == nil || !r.InputLost {
		return r != nil, nil
	}
	fork, err := p.liveFork(ctx, log, r.To)
	return fork > r.To, err
}

// liveFork returns the offset up to which the live log has the lost records at their original offsets, starting at
// fork. A leader epoch has only one writer, so the log has those records up to the end of their epoch in that log.
func (p *Partition) liveFork(ctx context.Context, log *cluster.Log, fork int64) (int64, error) {
	for _, l := range p.Lost.Ranges() {
		if l.From == nil || *l.From > fork || l.To != nil && *l.To <= fork || len(l.Epochs) == 0 || slices.Max(l.Epochs) < 0 {
			continue
		}
		end, epoch, err := log.EndOfEpoch(ctx, slices.Max(l.Epochs))
		if err != nil {
			return fork, err
		}
		if !slices.Contains(l.Epochs, epoch) || end <= fork {
			continue
		}
		// A leader answers with its log start for any epoch whose records it has deleted, as it soon has in a
		// repartition topic. That does not show which records had those offsets.
		start, _, err := log.Bounds(ctx, false)
		if err != nil {
			return fork, err
		}
		if start < end {
			fork = end
		}
	}
	return fork, nil
}

func (x *groupReader) done(to int64, moved bool) groupreset.Done {
	return groupreset.Done{Group: x.Group, Kind: x.Kind, Topic: x.partition.Lost.Topic, Partition: x.partition.Lost.Number, From: x.live.Offset, To: to, Moved: moved}
}

// ResetGroups moves the stopped groups that need a reset or are spared. After each group it calls save, which must write the
// receipt. Only the receipt keeps a later run from moving a group again after it has resumed reading.
func (r *Restore) ResetGroups(ctx context.Context, groups []*Group, save func() error) error {
	for _, g := range groups {
		if waits := (g.Active || g.AwaitsChoice()) && !g.Unmoved; waits || g.Err != nil || len(g.readers) == 0 {
			continue
		}
		to := map[cluster.Place]int64{}
		settled := make([]groupreset.Done, len(g.readers))
		for i, x := range g.readers {
			// A stopped group that needs no reset is settled too: it will pass the fork by reading the new records.
			settled[i] = x.done(x.live.Offset, false)
			if k := slices.IndexFunc(g.Moves, func(d groupreset.Done) bool { return d.Settles(x.Reader) }); k >= 0 {
				settled[i], to[x.place] = g.Moves[k], g.Moves[k].To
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
			if settled[i].Moved || !slices.ContainsFunc(x.partition.resetsMade(), func(d groupreset.Done) bool { return d.Settles(x.Reader) }) {
				x.partition.resets = append(x.partition.resetsMade(), settled[i])
			}
		}
		if g.Moved = len(to) > 0; g.Moved {
			if err := save(); err != nil {
				return err
			}
		}
	}
	return save()
}

// resetsMade returns the resets of this run and of earlier ones.
func (p *Partition) resetsMade() []groupreset.Done {
	if earlier := p.run.Earlier; p.resets == nil && earlier != nil && earlier.ClusterID == p.run.ClusterID {
		p.resets = []groupreset.Done{}
		// A reset concerns the partition itself, wherever its records were sent.
		for _, line := range earlier.Partitions {
			if line.Topic == p.Lost.Topic && line.Number == p.Lost.Number && line.TopicID == p.Lost.TopicID && len(line.Resets) > len(p.resets) {
				p.resets = slices.Clone(line.Resets)
			}
		}
	}
	return p.resets
}
