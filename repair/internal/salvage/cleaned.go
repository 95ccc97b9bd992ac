package salvage

import (
	"kafsck/diff"
	"kafsck/repair/internal/assemble"
	"kafsck/replica"
)

// follow keeps track of the producers of which a transaction is open in a compacted line. The cleaner
// leaves a marker as long as data of its transaction are there, so that such a one is wanted from any copy.
func (c *comparing) follow(b *replica.Block) {
	switch {
	case !c.w.compacted || b.Legacy || !b.Attributes.Transactional():
	case b.Control():
		delete(c.open, b.ProducerID)
	case b.Records > 0 && len(c.open) < maxProducers:
		c.open[b.ProducerID] = true
	}
}

// revivals tells of what comes back in a compacted log with the batches of copies that were cleaned less.
func (w *salvaging) revivals() {
	for _, x := range w.sources {
		if !w.compacted || x == w.ref {
			continue
		}
		var spans []replica.Span
		for i := range w.line {
			if r := &w.line[i]; r.src == x {
				spans = append(spans, replica.Span{From: r.from, To: r.to})
			}
		}
		r, err := diff.Revived(w.ref.copy.Content(), x.copy.Content(), spans, assemble.ActiveBase(w.ref.copy.Log))
		if !w.Check(err) {
			return
		}
		r.Transactions = 0 // their markers were taken: see follow
		if said := assemble.DescribeRevival(r, x.who()); said != "" {
			w.told.Revives = true
			w.note("%s; --prefer %s follows that copy, tombstones included", said, x.copy.Broker.Name)
		} else if x.further {
			w.told.Revives = true
			w.note("%s was cleaned further and lacks values that the result has: their tombstones may have stood in the damaged bytes, so that deleted keys come back; --prefer %s follows that copy", x.who(), x.copy.Broker.Name)
		}
	}
}

// bytesBetween is how many bytes of a copy's .log files lie between two blocks; a is nil for its beginning.
func (x *source) bytesBetween(a, b *replica.Block) int64 {
	n, seg := b.Position, 0
	if a != nil {
		n, seg = n-a.Position-a.Length, a.Segment
	}
	for ; seg < b.Segment; seg++ {
		n += x.log.Segments[seg].Log.Size
	}
	return n
}
