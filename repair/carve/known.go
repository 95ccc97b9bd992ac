package carve

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"sort"

	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/segment"
)

// knownEdge is the end of a known log, or a hole in it. Batches with exactly these offsets may belong to it.
type knownEdge struct {
	name, id string
	who      string
	at, to   int64 // offsets [at, to) are missing; if to is -1, at is the log end
	epoch    int32 // of the batch before
}

// maxKnownEdges bounds the holes of known logs that are remembered.
const maxKnownEdges = 100_000

// nameRuns names each run after the known partition that has most of its batches.
func (c *imageScan) nameRuns() error {
	c.sortSigs()
	opt := &c.opt
	for p := range c.allKnown() {
		if opt.Match != nil && !opt.Match(p.Topic, p.Partition) {
			continue
		}
		if err := c.readKnown(p); err != nil {
			return err
		}
	}
	for _, r := range c.runs {
		var first, second int64
		for _, key := range lists.SortedKeys(r.votes) {
			switch n := r.votes[key]; {
			case n > first:
				r.name, first, second = key, n, first
			case n > second:
				second = n
			}
		}
		if second*2 > first {
			r.name = ""
		}
		if r.name == "" && first == 0 && opt.Within != "" && r.outer < 0 {
			r.name = opt.Within
			c.ids[r.name] = opt.WithinID
		}
	}
	return nil
}

// allKnown yields the known partition directories, including those of the metadata log.
func (c *imageScan) allKnown() iter.Seq[*logdir.Partition] {
	return func(yield func(*logdir.Partition) bool) {
		if c.opt.Known == nil {
			return
		}
		for p := range c.opt.Known.AllPartitions() {
			if !yield(p) {
				return
			}
		}
		for _, b := range c.opt.Known.Brokers {
			for _, d := range b.Dirs {
				if d.Metadata != nil && !yield(d.Metadata) {
					return
				}
			}
		}
	}
}

// readKnown reads all .log files of a partition directory.
func (c *imageScan) readKnown(p *logdir.Partition) error {
	name := p.Name()
	id := ""
	if p.HasTopicID {
		id = p.TopicID.String()
	}
	if old, ok := c.ids[name]; ok && old != id && id != "" && old != "" {
		name += " of topic " + id // another topic of the same name
		c.plainName[name] = p.Name()
	}
	if old := c.ids[name]; old == "" {
		c.ids[name] = id
	}
	next, last := int64(-1), int32(-1)
	tally := map[*run]int64{}
	defer func() {
		// Replicas have the same batches, so use the highest count of any replica.
		for r, n := range tally {
			if r.votes == nil {
				r.votes, r.live = map[string]int64{}, map[replicaKey]int64{}
			}
			r.votes[name] = min(max(r.votes[name], n), r.batches)
			if b := p.LogDir.Broker; p.State == logdir.Live && b.IDKnown {
				k := replicaKey{name, b.ID}
				r.live[k] = min(max(r.live[k], n), r.batches)
			}
		}
	}()
	for _, seg := range p.Segments {
		f := seg.Log
		if f == nil || f.Err != nil || f.Size <= 0 {
			continue
		}
		live := f.Suffix == logdir.NoSuffix && p.State == logdir.Live
		if live && next < 0 {
			next = seg.BaseOffset
		}
		for fr, err := range f.Frames(segment.ScanOptions{NextOffset: seg.BaseOffset}) {
			if err != nil {
				c.KnownErrors = append(c.KnownErrors, logdir.PathError{Path: f.Path, Err: segment.PlainCause(err)})
				break
			}
			if c.Known%4096 == 0 && c.ctx.Err() != nil {
				break
			}
			if fr.Damage != nil || fr.Kind != segment.Batch && fr.Kind != segment.Legacy {
				continue
			}
			c.Known++
			x := segment.Carved{Kind: segment.CarvedBatch, Len: fr.Len, Header: fr.Batch.Header, Legacy: fr.Legacy}
			if fr.Kind == segment.Legacy {
				x.Kind = segment.CarvedMessage
			}
			it := c.itemOf(&x)
			c.vote(it.sig, tally)
			if !live {
				continue
			}
			if next >= 0 && it.from > next && fr.Kind == segment.Batch {
				c.addEdge(knownEdge{name, id, p.Dir, next, it.from, last})
			}
			next, last = max(next, it.to), it.epoch
		}
		if c.ctx.Err() != nil {
			return c.ctx.Err()
		}
	}
	if next > 0 && p.State == logdir.Live {
		c.addEdge(knownEdge{name, id, p.Dir, next, -1, last})
	}
	return nil
}

func (c *imageScan) addEdge(e knownEdge) {
	if len(c.edges) < maxKnownEdges {
		c.edges = append(c.edges, e)
	}
}

// vote increments the tally of each run that holds the batch with this signature.
func (c *imageScan) vote(sig uint64, tally map[*run]int64) {
	if sig&c.mask != 0 {
		return
	}
	i := sort.Search(len(c.sigs), func(i int) bool { return c.sigs[i].sig >= sig })
	for ; i < len(c.sigs) && c.sigs[i].sig == sig; i++ {
		tally[c.runs[c.sigs[i].run]]++
	}
}

// nameLog names a log by its batches, its file's path, or the known edge that it fits.
func (c *imageScan) nameLog(l *CarvedLog, chain []*run, rivals []int) {
	var votes int64
	for _, r := range chain {
		if r.name != "" {
			l.Partition = r.name
			votes += r.votes[r.name]
		}
	}
	if l.Partition != "" {
		l.TopicID, l.Proved = c.ids[l.Partition], votes
		l.Named = "all of its batches match logs in the PATHs by offset, epoch and CRC"
		if votes < l.Batches {
			l.Named = fmt.Sprintf("%d of its %d batches match logs in the PATHs by offset, epoch and CRC", votes, l.Batches)
		}
		if c.mask != 0 {
			l.Named = "at least " + l.Named
		}
		if votes == 0 {
			l.Named = "the file's path shows that it is a segment of this partition"
		}
		return
	}
	for _, r := range chain {
		if len(r.votes) > 1 {
			l.Doubts = append(l.Doubts, "its batches match the logs of "+words.List(lists.SortedKeys(r.votes))+" equally well")
			return
		}
	}
	fits, more := c.fittingEdges(chain)
	if len(fits) == 0 {
		return
	}
	e := &c.edges[fits[0]]
	if more || rivals[fits[0]] > 1 || slices.ContainsFunc(fits, func(i int32) bool { return c.edges[i].name != e.name }) {
		l.Doubts = append(l.Doubts, fmt.Sprintf("it starts at offset %d, where %s ends or has a gap, but other logs or pieces fit there too", chain[0].from, e.name))
		return
	}
	l.Partition, l.TopicID = e.name, e.id
	l.Named = fmt.Sprintf("it starts at offset %d, where %s ends, and no other log in the PATHs ends or has a gap there", e.at, e.who)
	if e.to >= 0 {
		l.Named = fmt.Sprintf("it fits offsets %d–%d, which are missing only from %s", e.at, e.to-1, e.who)
	}
	l.Assumed = append(l.Assumed, "the partition name: "+l.Named)
}

// edgeOrder is an index of the edges by offset.
type edgeOrder struct {
	byAt, byTo []int32
}

// maxFitting bounds the edges examined at one offset. With more, no match is unique.
const maxFitting = 64

func (c *imageScan) sortEdges() {
	order := &c.order
	for i := range c.edges {
		order.byAt = append(order.byAt, int32(i))
		if c.edges[i].to >= 0 {
			order.byTo = append(order.byTo, int32(i))
		}
	}
	lists.SortStableBy(order.byAt, func(i int32) int64 { return c.edges[i].at })
	lists.SortStableBy(order.byTo, func(i int32) int64 { return c.edges[i].to })
}

// fittingEdges returns the indexes of the edges that a chain fits exactly. more says that not all were examined.
func (c *imageScan) fittingEdges(chain []*run) (out []int32, more bool) {
	first, last := chain[0], lists.Last(chain)
	ask := func(order []int32, offset int64, at func(e *knownEdge) int64) {
		i, _ := slices.BinarySearchFunc(order, offset, func(k int32, offset int64) int { return cmp.Compare(at(&c.edges[k]), offset) })
		for n := 0; i < len(order) && at(&c.edges[order[i]]) == offset; i, n = i+1, n+1 {
			if n == maxFitting {
				more = true
				return
			}
			e := &c.edges[order[i]]
			if (first.firstEpoch < 0 || e.epoch <= first.firstEpoch) &&
				(e.at == first.from && (e.to < 0 || last.to <= e.to) || e.to >= 0 && e.to == last.to && first.from >= e.at) {
				out = append(out, order[i])
			}
		}
	}
	ask(c.order.byAt, first.from, func(e *knownEdge) int64 { return e.at })
	ask(c.order.byTo, last.to, func(e *knownEdge) int64 { return e.to })
	return lists.Distinct(out), more
}

type replicaKey struct {
	partition string
	broker    int32
}
