package salvage

import (
	"math"
	"sort"

	"kafsck/diff"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/logdir/logseek"
	"kafsck/repair/assemble"
	"kafsck/replica"
	"kafsck/replica/block"
)

// trackTxn tracks the open transactions of a compacted line. The cleaner keeps a marker as long as its transaction's
// records exist, so the marker of an open transaction is accepted from any copy.
func (c *comparison) trackTxn(b *block.Block) {
	switch {
	case !c.w.compacted || b.Legacy || !b.Attributes.Transactional():
	case b.Control():
		delete(c.open, b.ProducerID)
	case b.Records > 0 && len(c.open) < maxProducers:
		c.open[b.ProducerID] = true
	}
}

// noteRevivedKeys warns if batches of differently cleaned copies bring back deleted keys.
func (w *partitionBuilder) noteRevivedKeys() {
	for _, x := range w.sources {
		if !w.compacted || x == w.ref {
			continue
		}
		var spans []replica.Span
		for r := range lists.Pointers(w.line) {
			if r.src == x {
				spans = append(spans, replica.Span{From: r.from, To: r.to})
			}
		}
		r, err := diff.Revived(w.ref.Content(), x.Content(), spans, assemble.ActiveBase(w.ref.Copy.Log))
		if !w.Check(err) {
			return
		}
		r.Transactions = 0 // their markers were added to the result; see trackTxn
		if said := assemble.DescribeRevival(r, x.name()); said != "" {
			w.Revives = true
			w.note("%s; --prefer %s uses that copy, including its tombstones", said, x.Broker.Name)
		} else if x.cleanedFurther {
			w.Revives = true
			w.note("%s is more compacted and lacks values that the result has. Their tombstones may have been in the damaged bytes, so deleted keys may come "+
				"back; --prefer %s uses that copy instead", x.name(), x.Broker.Name)
		}
	}
}

// bytesBetween returns the size of the log between two blocks. If a is nil, it counts from the beginning of the log.
func (x *source) bytesBetween(a, b *block.Block) int64 {
	n, seg := b.Position, 0
	if a != nil {
		n, seg = n-a.Position-a.Length, a.Segment
	}
	for ; seg < b.Segment; seg++ {
		n += x.Segments[seg].Log.Size
	}
	return n
}

// findVanished collects the offsets in indexes whose .log is missing, or is shorter than the index says. The cleaner
// replaces both files together, so it cannot have caused a hole there.
func (w *partitionBuilder) findVanished(x *source) {
	for _, seg := range x.Partition.Segments {
		switch {
		case seg.Index == nil || seg.Index.Suffix != logdir.NoSuffix:
		case seg.Log == nil:
			gone := replica.Span{From: seg.BaseOffset, To: math.MaxInt64}
			if seg, found := lists.Find(x.Segments, func(s *logdir.Segment) bool { return s.BaseOffset > gone.From }); found {
				gone.To = seg.BaseOffset
			}
			x.vanished = append(x.vanished, gone)
		case x.rank == 0 && x.atRest():
			before, shortened := len(x.vanished), false
			for e, err := range logseek.IndexEntries(w.Ctx, seg.Index, seg.BaseOffset) {
				if err != nil {
					x.IndexErrors = append(x.IndexErrors, err)
				} else if e.Position > 0 && e.Offset < x.LogEndOffset {
					x.vanished, shortened = append(x.vanished, replica.Span{From: e.Offset, To: e.Offset + 1}), e.Position >= seg.Log.Size
				}
			}
			if !shortened {
				x.vanished = x.vanished[:before]
			}
		}
	}
	lists.SortBy(x.vanished, func(a replica.Span) int64 { return a.From })
}

// atRest reports whether the cleaner was certainly idle when the copy was made. Otherwise an index and its .log may
// date from different moments.
func (x *source) atRest() bool { return !x.Swapped && !x.Hot() }

// lostBatchIn reports whether an index shows that the copy once had a batch in the hole [from, to).
func (x *source) lostBatchIn(from, to int64) bool {
	i := sort.Search(len(x.vanished), func(i int) bool { return x.vanished[i].From >= from })
	return i < len(x.vanished) && x.vanished[i].To <= to && x.atRest()
}
