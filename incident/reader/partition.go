package reader

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"kafsck/incident/model"
	"kafsck/internal/budget"
	"kafsck/internal/lists"
	"kafsck/internal/overlap"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/segment"
)

// errIncomplete is the error of a copy whose directory could not be listed completely. The unlisted files may be the
// ones that matter.
var errIncomplete = errors.New("the directory could not be listed completely")

// listCopies returns the copies of a partition. Their logs have only their Source set.
func listCopies(g *PartitionDirs) (copies []*model.Copy) {
	for _, m := range slices.Concat(g.dirs, g.former, g.missing) {
		ref, d := g.Cluster.BrokerRefs[m.Broker], g.Cluster.Disks[m.Broker]
		dir := m.Dir
		hasEarlier := len(g.Cluster.EarlierCopiesOf(m.Broker)) > 0
		sources, err := replica.View(dir)
		if odd := dir.OddLogs(); err == nil && len(odd) > 0 {
			err = fmt.Errorf("part of the log cannot be read: %s: %w", odd[0].Name, odd[0].Err)
		} else if err == nil && dir.Incomplete {
			err = errIncomplete
		}
		state := replica.State(dir.State.String())
		if dir.IsFormerReplica() {
			state = replica.Prestart
			sources = slices.DeleteFunc(sources, func(s replica.Source) bool { return s.State != state })
		}
		if err != nil {
			copies = append(copies, &model.Copy{Broker: ref, State: state, Dir: dir.Dir, Err: err, Disk: d, IsEarlier: m.Broker.IsEarlier, HasEarlier: hasEarlier})
			continue
		}
		for _, s := range sources {
			isRequested := dir.Requested && !s.State.IsSetAside()
			c := &model.Copy{Broker: ref, State: s.State, Dir: dir.Dir, Log: &replica.Log{Source: s}, Disk: d, Requested: isRequested, IsEarlier: m.Broker.IsEarlier, HasEarlier: hasEarlier}
			if c.State == replica.Live && g.isStray(m) {
				c.State = replica.Stray
			}
			c.Extra = c.IsEarlier && c.State == replica.Live
			copies = append(copies, c)
		}
	}
	return copies
}

// readCopies reads every copy of a partition.
func readCopies(inc *model.Inputs, ctx context.Context, g *PartitionDirs, p *model.Partition, tap Tap) {
	p.Copies = listCopies(g)
	skipped := skipMovedLogs(g, p)
	trimmed := tap == nil && trimKeptEnds(ctx, inc, g, p.Copies)
	small, leader := g.Bytes() < smallPartition, likelyLeader(p)
	light := NewSchedule(inc.Options).isLight(g)
	var wg sync.WaitGroup
	panics := make([]*overlap.Panic, len(p.Copies))
	unread := make([][]logdir.PathError, len(p.Copies))
	base := replica.Options{Progress: inc.Options.Progress, Reread: p.Work.Add, KeepBlocks: len(p.Copies) > 1 || small}
	quick := tap == nil && readQuick(ctx, inc, g, p.Copies, base) // a tap needs every frame
	for i, c := range p.Copies {
		if c.Err != nil {
			continue
		}
		if quick {
			if unread[i] = limitsReached(c.Log); base.Progress != nil {
				base.Progress(c.Log.Bytes)
			}
			continue
		}
		opt := base
		if tap != nil && c == leader && c.Log.Partition.Collected == nil {
			opt.Frames = tap(c.Broker, c.Log.Source)
		}
		read := func() {
			if !light {
				inc.Slots <- struct{}{}
				defer func() { <-inc.Slots }()
			}
			panics[i] = overlap.Guard(func() { c.Log, unread[i], c.Err = readLog(ctx, inc, c.Log.Source, opt) })
			if inc.Options.FilesOnly && opt.Progress != nil && c.Log != nil {
				opt.Progress(c.Log.Bytes)
			}
		}
		if small || light {
			read()
		} else {
			wg.Go(read)
		}
	}
	wg.Wait()
	for _, c := range panics {
		if c != nil {
			panic(c)
		}
	}
	mayNeedMoved := skipped && !isCompacted(p) && slices.ContainsFunc(p.Copies, hasGap)
	if mayNeedMoved || (trimmed && slices.ContainsFunc(p.Copies, mayNeedKeptEnds)) {
		readCopies(inc, ctx, g.InFull(), p, nil)
		return
	}
	p.Errors = append(p.Errors, slices.Concat(unread...)...)
	dropHarmlessMissing(p)
	order := map[replica.State]int{replica.Live: 0, replica.Deleted: 1, replica.Swap: 2, replica.Replaced: 3, replica.Stray: 4, replica.Delete: 5, replica.Future: 6, replica.Cleaned: 7, replica.Prestart: 8}
	slices.SortStableFunc(p.Copies, func(a, b *model.Copy) int {
		return cmp.Or(cmp.Compare(order[a.State], order[b.State]), model.BoolToInt(a.IsEarlier)-model.BoolToInt(b.IsEarlier),
			cmp.Compare(a.Broker.ID, b.Broker.ID), cmp.Compare(a.Broker.Name, b.Broker.Name), cmp.Compare(liveEpoch(b), liveEpoch(a)), cmp.Compare(logEndOf(b), logEndOf(a)), cmp.Compare(a.Dir, b.Dir))
	})
	seen := map[model.BrokerRef]bool{}
	for i, c := range p.Copies {
		c.Index = i
		if c.Err != nil && ctx.Err() == nil {
			p.ReadFailed(c.Dir, c.Err)
		}
		if c.State == replica.Live {
			c.Extra = seen[c.Broker] || c.IsEarlier
			seen[c.Broker] = true
		}
	}
}

// liveEpoch orders two live directories of one broker. The one with the newer leader epoch comes first, because it was
// written last and is the one to keep.
func liveEpoch(c *model.Copy) int32 {
	if !c.Readable() || c.State != replica.Live {
		return -1
	}
	return c.Log.LatestEpoch()
}

// logEndOf orders two directories of one broker and of one epoch: the longer one comes first.
func logEndOf(c *model.Copy) int64 {
	if !c.Readable() {
		return -1
	}
	return c.Log.LogEndOffset
}

// Read reads every copy of a partition and adds what the metadata and server logs say about it.
func Read(ctx context.Context, inc *model.Inputs, g *PartitionDirs, tap Tap) *model.Partition {
	p := readOnce(ctx, inc, g.current(), tap)
	for attempt := 1; attempt < Attempts && Replaced(p); attempt++ {
		p = readOnce(ctx, inc, g.current(), nil)
	}
	return p
}

func readOnce(ctx context.Context, inc *model.Inputs, g *PartitionDirs, tap Tap) *model.Partition {
	p := &model.Partition{Name: g.name, Topic: g.topic, Number: g.Number, TopicID: g.Ref().TopicID, Cluster: g.Cluster, Dirs: g.dirs, Former: g.former, Work: model.NewWork(inc.Options)}
	p.Assumed = len(g.dirs) > 0 && g.Key().Assumed
	p.Metadata = lookUpMetadata(g, p)
	p.Removal, p.NameTaken = g.removal()
	p.ServerLines = inc.ServerLines(p.Cluster, p.Topic, p.Number, p.TopicID)
	readCopies(inc, ctx, g, p, tap)
	return p
}

// smallPartition is the size in bytes below which reading the copies in parallel does not pay.
var smallPartition = budget.Threshold[int64](1<<20, 1)

// Tap is offered the copy that probably leads. The function that it returns sees that log's frames
// while they are read. If the finished copy has other segments, it was read again without the tap.
type Tap func(model.BrokerRef, replica.Source) func(seg int, f *segment.Frame)

// likelyLeader is the live copy of the leader by the metadata, or else the first live one.
func likelyLeader(p *model.Partition) (likely *model.Copy) {
	for _, c := range p.Live() {
		if last := lists.LastOrNil(p.Changes); likely == nil || last != nil && last.Leader == c.Broker.ID {
			likely = c
		}
	}
	return likely
}
