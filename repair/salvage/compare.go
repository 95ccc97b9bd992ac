package salvage

import (
	"cmp"
	"math"
	"slices"

	"kafsck/diff/splice"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/repair/epochfile"
	"kafsck/replica"
	"kafsck/replica/block"
	"kafsck/replica/logread"
	"kafsck/replica/placement"
)

// lineCursor steps through the batches of the line, reading each copy once.
type lineCursor struct {
	w     *partitionBuilder
	at    int // index of the current run
	in    int64
	block block.Block
	ok    bool
	open  map[*source]*replica.Cursor
}

func (w *partitionBuilder) walkLine() *lineCursor {
	c := &lineCursor{w: w, open: map[*source]*replica.Cursor{}}
	c.advance()
	return c
}

func (c *lineCursor) stop() {
	for _, x := range c.open {
		x.Stop()
	}
}

func (c *lineCursor) advance() {
	c.ok = false
	for c.at < len(c.w.line) && c.in == c.w.line[c.at].blocks {
		c.at, c.in = c.at+1, 0
	}
	if c.at == len(c.w.line) || c.w.Err() != nil {
		return
	}
	r := &c.w.line[c.at]
	x := c.open[r.src]
	if x == nil {
		x = logread.Cursor(r.src.Claimed(r.from))
		c.open[r.src] = x
	}
	before := func() bool {
		return x.Block.Segment < r.Segment || x.Block.Segment == r.Segment && x.Block.Position < r.Position
	}
	for x.OK && before() {
		x.Advance()
	}
	if c.in == 0 && (!x.OK || x.Block.Segment != r.Segment || x.Block.Position != r.Position) {
		// If offsets go backwards in a file, the runs may not be in file order.
		x.Stop()
		x = logread.Cursor(r.src.Claimed(math.MinInt64))
		for c.open[r.src] = x; x.OK && before(); {
			x.Advance()
		}
	}
	if !x.OK {
		c.w.Check(epochfile.ErrChanging)
		return
	}
	next := r.from
	if c.in > 0 {
		next = c.block.Next()
	}
	c.block, c.ok = x.Block, true
	if c.block.Legacy && c.block.Codec != 0 && c.block.Flaws&block.Misplaced != 0 && next <= c.block.Last {
		c.block.Base = next // such a message states only its last offset
	}
	c.block.Flaws &^= block.Misplaced
	c.in++
	x.Advance()
}

// offer is a run of batches that lie in a hole of the line.
type offer struct {
	lineRun

	hole lineHole
}

// lineHole is what the line lacks between two of its batches.
type lineHole struct {
	splice.Bounds
	// room is the size of the hole in the reference. It is -1 unless the batches on both sides are in the same segment
	// of the reference.
	room int64
}

// comparison holds the state of comparing one copy with the line.
type comparison struct {
	w      *partitionBuilder
	x      *source
	offers []offer
	taken  []lineRun

	common    bool           // the copy and the line have shared a batch since they last diverged
	commonEnd int64          // the offset after that shared batch
	diverged  bool           // they have differed since the last shared batch
	open      map[int64]bool // see trackTxn
	before    block.Block    // the line's previous batch
	beforeOf  *source        // its source, or nil
}

// compare checks the batches of a copy against the log that is being assembled, and returns those that can fill its
// holes. A batch fills a hole if a damaged header in the reference copy describes it, or if package splice proves that
// it belongs there and it has the size of the hole.
func (w *partitionBuilder) compare(x *source) []lineRun {
	x.same, x.zones, x.needsRecheck = nil, nil, false
	c := &comparison{w: w, x: x, open: map[int64]bool{}}
	l := w.walkLine()
	defer l.stop()
	for at := range x.Confirmed() {
		b := &at.Block
		blk := &l.block
		for l.ok && (at.Class == placement.Usable || at.InOrder) && blk.Next() <= b.Base {
			c.before, c.beforeOf = l.block, w.line[l.at].src
			c.trackTxn(&l.block)
			l.advance()
		}
		meets := l.ok && blk.Base < b.Next()
		switch {
		case at.Class != placement.Usable:
			if at.Relocated {
				b.Flaws &^= block.SuspectBase // the offsets are known
			}
			if x.exclude(b, zoneOf[at.Class]); meets && b.Flaws == block.BadCRC && splice.Twins(&l.block, b) {
				c.markShared(&l.block)
			}
		case !meets && w.hasDamagedTwin(b) && b.Next() > w.logStart:
			if w.final {
				x.exclude(b, zoneUnproven)
			} else {
				c.markShared(b)
				c.take(b, false)
			}
		case !meets:
			c.addOffer(l, b)
		case identical(&l.block, b):
			x.keepSame(b)
			c.markShared(&l.block)
		case !w.final && hasSuspectEpoch(&l.block) && b.Flaws == 0 && blk.SameRecords(b) && blk.Epoch == b.Epoch:
			c.take(b, false) // b has the same records with the right epoch
			c.markShared(&l.block)
		case blk.SameRecords(b) && (blk.Epoch == b.Epoch || x.EpochMatches(&l.block) && !x.EpochMatches(b)):
			x.exclude(b, zoneEpoch)
			c.markShared(&l.block)
		case !w.final && b.Flaws == 0 && blk.SameRecords(b) && w.line[l.at].src.EpochMatches(b) && !w.line[l.at].src.EpochMatches(&l.block):
			c.take(b, true) // the line's batch contradicts the epoch checkpoint of its own copy, and b agrees with that checkpoint
			c.markShared(b)
		case w.compacted && (blk.Base == b.Base && blk.Last == b.Last && blk.Epoch == b.Epoch || b.Legacy && blk.Legacy):
			x.exclude(b, zoneCleaned)
			c.markShared(&l.block)
		default:
			c.decideOffers(false)
			x.exclude(b, zoneOther)
			c.diverged, c.common = true, false
		}
	}
	c.decideOffers(false)
	slices.SortFunc(x.same, func(a, b placement.Extent) int { return a.Compare(b.Place) })
	sortZones(x.zones)
	return c.taken
}

// take puts a batch of the copy into the line. If it replaces a batch, it forms a run of its own.
func (c *comparison) take(b *block.Block, replaces bool) {
	if replaces {
		c.taken = append(c.taken, appendRun(nil, c.x, b, false)...)
		lists.LastOrNil(c.taken).replaces = true
	} else {
		c.taken = appendRun(c.taken, c.x, b, false)
	}
	c.x.keepSame(b)
}

// identical reports whether two batches are the same bytes at the same offsets.
func identical(a, b *block.Block) bool {
	return a.SameRecords(b) && a.WrittenBase == b.WrittenBase && a.WrittenEpoch == b.WrittenEpoch && a.Epoch == b.Epoch
}

// keepSame records that the result has the same bytes as the batch b.
func (x *source) keepSame(b *block.Block) {
	if last := lists.LastOrNil(x.same); last != nil && last.End() == placement.PlaceOf(b) {
		last.Length += b.Length
		return
	}
	x.same = append(x.same, placement.ExtentOf(b))
}

// addOffer handles a batch that lies in a hole of the line.
func (c *comparison) addOffer(l *lineCursor, b *block.Block) {
	w := c.w
	x := c.x
	switch {
	case b.Next() <= w.logStart:
		x.exclude(b, zoneDeleted)
		return
	case w.compacted && !w.isMissing(b) && !(b.Control() && c.open[b.ProducerID]):
		x.exclude(b, zoneCleaned)
		return
	case w.ref != nil && !b.Legacy && w.ref.lostBatchIn(b.Base+1, b.Last): // an index entry never points inside a batch
		x.exclude(b, zoneUnproven)
		return
	}
	c.trackTxn(b)
	o := offer{hole: c.hole(l)}
	if k := len(c.offers) - 1; k >= 0 && c.offers[k].hole == o.hole {
		list := appendRun([]lineRun{c.offers[k].lineRun}, x, b, w.compacted && (len(w.sources) == 2 || k >= maxLineRuns)) // a run spans holes only if no third copy could fill them
		if c.offers[k].lineRun = list[0]; len(list) == 1 {
			return
		}
	}
	o.lineRun = appendRun(nil, x, b, false)[0]
	c.offers = append(c.offers, o)
}

// hole returns the hole before the line's next batch.
func (c *comparison) hole(l *lineCursor) lineHole {
	h := lineHole{splice.Bounds{Before: -1, After: math.MaxInt32, Head: c.beforeOf == nil, Tail: !l.ok}, -1}
	h.From, h.To = math.MinInt64, math.MaxInt64
	before := &c.before
	if !h.Head {
		h.From, h.Before = before.Next(), before.Epoch
	}
	if h.Tail {
		return h
	}
	block := &l.block
	h.To, h.After = block.Base, block.Epoch
	ref := c.w.ref
	switch {
	case c.w.line[l.at].src != ref:
	case c.beforeOf == ref && before.Segment == block.Segment && before.Position < block.Position:
		h.room = block.Position - before.Position - before.Length
	case c.beforeOf == nil && block.Segment == 0:
		h.room = block.Position
		h.From = ref.Segments[0].BaseOffset
	}
	return h
}

// wrongSize reports whether offers do not fit the reference's hole: a complete fill must have exactly its size,
// a partial one no more. Sizes mean nothing in a compacted log.
func (c *comparison) wrongSize(of []offer) bool {
	h := of[0].hole
	if h.room < 0 || h.room == 0 && h.Head || c.w.compacted {
		return false
	}
	bytes, at, full := int64(0), h.From, true
	for o := range lists.Pointers(of) {
		full = full && o.from == at
		at = o.to
		bytes += o.Length
	}
	return bytes > h.room || full && at == h.To && bytes != h.room
}

// hasDamagedTwin reports whether a damaged header of the reference describes b.
func (w *partitionBuilder) hasDamagedTwin(b *block.Block) bool {
	i, found := slices.BinarySearchFunc(w.damagedHeaders, b.Base, func(a block.Block, at int64) int { return cmp.Compare(a.WrittenBase, at) })
	for ; found && i < len(w.damagedHeaders) && w.damagedHeaders[i].WrittenBase == b.Base; i++ {
		if splice.Twins(b, &w.damagedHeaders[i]) {
			return true
		}
	}
	return false
}

// isMissing reports whether the compacted reference lacks b's offsets for a reason other than compaction: the reference
// is damaged there, does not reach those offsets, or has lost data.
func (w *partitionBuilder) isMissing(b *block.Block) bool {
	if len(w.line) == 0 || b.Base >= min(w.end(), w.ref.Usable.To) || b.Next() <= w.ref.Segments[0].BaseOffset {
		return true
	}
	return spans.OverlapsSorted(w.losses, b.Base, b.Next()) || spans.OverlapsSorted(w.holes, b.Base, b.Next())
}

// markShared records that the copy has this batch of the line too.
func (c *comparison) markShared(b *block.Block) {
	c.decideOffers(true)
	c.common, c.commonEnd, c.x.sharesBatch, c.diverged = true, b.Next(), true, false
}

// decideOffers accepts or rejects the pending batches that could fill holes. sharedAfter is true if the copy and the
// line have the same batch after them.
func (c *comparison) decideOffers(sharedAfter bool) {
	w := c.w
	last := int32(math.MinInt32)
	misfit := false
	for i := range c.offers {
		o := &c.offers[i]
		if i == 0 || o.hole != c.offers[i-1].hole {
			n := 1
			for i+n < len(c.offers) && c.offers[i+n].hole == o.hole {
				n++
			}
			misfit = c.wrongSize(c.offers[i : i+n])
		}
		ok := !w.final && !w.twinsOnly && !misfit && !c.diverged && o.epoch >= last && c.proven(o, sharedAfter)
		x := c.x
		if !ok {
			why := zoneUnproven
			if c.diverged || o.hole.Tail && w.target.Superseded(o.epoch, o.from) {
				why = zoneOther
			}
			x.needsRecheck = x.needsRecheck || why == zoneUnproven
			x.zones = appendZone(x.zones, zone{Extent: o.Extent, from: o.from, to: o.to, epoch: o.epoch, why: why, blocks: o.blocks, records: o.records})
			continue
		}
		last = o.epoch
		c.taken = append(c.taken, o.lineRun)
		x.same = append(x.same, o.Extent)
	}
	c.offers = c.offers[:0]
}

// proven reports whether an offer belongs to the line.
func (c *comparison) proven(o *offer, sharedAfter bool) bool {
	w, x := c.w, c.x
	accepted := splice.Enclosed | splice.SameLeader | splice.Checkpoint | splice.Continuation
	// The reference's own .deleted segments need no proof if they end where its log begins.
	if !x.sharesBatch && o.hole.Head && x.Copy.State == replica.Deleted && x.Partition == w.ref.Partition && x.Usable.To == o.hole.To {
		accepted = splice.Compatible
	}
	return !o.suspectEpoch && accepted&w.target.Prove(splice.Offer{
		Span: replica.Span{From: o.from, To: o.to}, Epoch: o.epoch, Hole: o.hole.Bounds,
		SameBefore: c.common && (!o.hole.Tail || c.commonEnd >= w.end()), SameAfter: sharedAfter,
		SameTopic: x.sharesBatch || w.p.TopicID != "" && x.Partition.HasTopicID,
	}) != 0
}
