package incident

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"kafsck/logdir"
	"kafsck/replica"
)

// errIncomplete is the error of a copy whose directory could not be listed to
// its end: what is missing from it may be what matters.
var errIncomplete = errors.New("not everything in the directory could be listed")

// readCopies reads every copy of a partition.
func (inc *Inputs) readCopies(ctx context.Context, g *partitionDirs, p *Partition) {
	for _, m := range g.dirs {
		ref, d := g.cluster.brokerRefs[m.broker], g.cluster.disks[m.broker]
		sources, err := replica.View(m.dir)
		if odd := m.dir.OddLogs(); err == nil && len(odd) > 0 {
			err = fmt.Errorf("the log is not all there: %s: %w", odd[0].Name, odd[0].Err)
		} else if err == nil && m.dir.Incomplete {
			err = errIncomplete
		}
		if err != nil {
			p.Copies = append(p.Copies, &Copy{Broker: ref, State: replica.State(m.dir.State.String()), Dir: m.dir.Dir, Err: err, disk: d})
			continue
		}
		for _, s := range sources {
			p.Copies = append(p.Copies, &Copy{Broker: ref, State: s.State, Dir: m.dir.Dir, Log: &replica.Log{Source: s}, disk: d})
		}
	}
	var wg sync.WaitGroup
	panics := make([]*caughtPanic, len(p.Copies))
	unread := make([][]logdir.PathError, len(p.Copies))
	for i, c := range p.Copies {
		if c.Err != nil {
			continue
		}
		wg.Add(1)
		go func() {
			defer wg.Done()
			slots := inc.slotsOf()
			slots <- struct{}{}
			defer func() { <-slots }()
			panics[i] = guard(func() {
				c.Log, unread[i], c.Err = inc.readLog(ctx, c.Log.Source, inc.opt.Progress)
			})
		}()
	}
	wg.Wait()
	for _, c := range panics {
		if c != nil {
			panic(c)
		}
	}
	for i := range p.Copies {
		p.Errors = append(p.Errors, unread[i]...)
	}
	order := map[replica.State]int{replica.Live: 0, replica.Deleted: 1, replica.Swap: 2, replica.Replaced: 3, replica.Stray: 4, replica.Delete: 5, replica.Future: 6, replica.Cleaned: 7}
	slices.SortStableFunc(p.Copies, func(a, b *Copy) int {
		return cmp.Or(cmp.Compare(order[a.State], order[b.State]), cmp.Compare(a.Broker.ID, b.Broker.ID), cmp.Compare(a.Broker.Name, b.Broker.Name), cmp.Compare(liveEpoch(b), liveEpoch(a)), cmp.Compare(logEndOf(b), logEndOf(a)), cmp.Compare(a.Dir, b.Dir))
	})
	seen := map[BrokerRef]bool{}
	for i, c := range p.Copies {
		c.Index = i
		if c.Err != nil && ctx.Err() == nil {
			p.Errors = append(p.Errors, failedRead(c.Dir, c.Err))
		}
		if c.State == replica.Live {
			c.Extra = seen[c.Broker]
			seen[c.Broker] = true
		}
	}
}

// liveEpoch orders two live directories of one broker: that of the newer leader epoch comes first, which
// a leader has written last, and is the one to keep (see compareTwins).
func liveEpoch(c *Copy) int32 {
	if !c.readable() || c.State != replica.Live {
		return -1
	}
	return c.Log.LatestEpoch()
}

// logEndOf orders two directories of one broker and of one epoch: the longer one comes first.
func logEndOf(c *Copy) int64 {
	if !c.readable() {
		return -1
	}
	return c.Log.LogEndOffset
}

// readPartition reads every copy of a partition and adds what the metadata and server logs say about it.
func readPartition(ctx context.Context, inc *Inputs, g *partitionDirs) *Partition {
	p := &Partition{Name: g.name, Topic: g.topic, Number: g.number, TopicID: g.ref().TopicID, Cluster: g.cluster, dirs: g.dirs}
	p.metadata = lookUpMetadata(g, p)
	p.serverLines = inc.ServerLines(p.Cluster, p.Topic, p.Number, p.TopicID)
	inc.readCopies(ctx, g, p)
	return p
}
