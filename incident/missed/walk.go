package missed

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"kafsck/diff"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
	"kafsck/replica/block"
)

// walk goes through the batch headers of the holder's log as it will be once it has caught up with the witness. It finds
// the gaps that both have, and the transactions whose marker can have been in one.
type walk struct {
	*pair
	witnessed *replica.Cursor
	// at is the offset after the last batch, and previousMs the timestamp of that batch.
	at, previousMs int64
	previousEpoch  int32
	// anyGaps can explain a record that the witness's cleaner took out of a batch, and timelyGaps any record.
	anyGaps, timelyGaps gapSummary
	open                map[int64]*transaction // by producer id
	unmarked            []*transaction
}

// gapSummary keeps the gaps that matter among those after the first of the values.
type gapSummary struct{ last, widest *gap }

func (s *gapSummary) add(g *gap) {
	s.last = g
	if s.widest == nil || g.To-g.From > s.widest.To-s.widest.From {
		s.widest = g
	}
}

// transaction is what a producer has written to the holder's log since its last marker there.
type transaction struct {
	producer int64
	epoch    int16
	// ranges are the batches that the witness lacks, and that a gap follows. pending are those since the last gap.
	ranges, pending         []replica.Span
	records, pendingRecords int64
	gap                     *gap
	// isKept is set if the witness has some of its records. The cleaner then keeps the marker too.
	isKept bool
	// isProved is set if the ranges must have had a marker of their own.
	isProved bool
	effect   model.MissedEffect
}

func (x *pair) walk() (*walk, error) {
	witnessEnd := x.witness.Log.LogEndOffset
	w := &walk{pair: x, at: x.from, previousMs: -1, previousEpoch: -1, open: map[int64]*transaction{}}
	w.witnessed = replica.NewCursor(headers(x.witness, x.from, witnessEnd))
	defer w.witnessed.Stop()
	if err := w.follow(x.holder, x.from, x.end); err != nil {
		return nil, err
	}
	if err := w.follow(x.witness, x.end, witnessEnd); err != nil {
		return nil, err
	}
	w.skipTo(witnessEnd, &gap{previousMs: w.previousMs, nextMs: -1})
	for _, producer := range slices.Sorted(maps.Keys(w.open)) {
		w.endOpen(w.open[producer])
	}
	return w, w.witnessed.Err
}

// headers yields the batch headers of a copy. It fails where a bundle lacks them, because no estimate shows a gap.
func headers(c *model.Copy, from, to int64) iter.Seq2[block.Block, error] {
	return diff.Outline(diff.Exact(c.Content()), from, to)
}

func (w *walk) follow(c *model.Copy, from, to int64) error {
	if from >= to {
		return nil
	}
	for b, err := range headers(c, from, to) {
		if err != nil {
			return err
		}
		around := gap{previousMs: w.previousMs, nextMs: b.MaxTimestamp}
		if c == w.holder {
			around.fetchedByMs = writtenByMs(c, &b)
			around.isOwn = b.Epoch == w.previousEpoch && w.holderLed(b.Epoch)
		}
		w.skipTo(b.Base, &around)
		around.isOwn = c == w.holder && w.holderLed(b.Epoch) // for the gaps inside the batch
		if err := w.batch(c, &b, &around); err != nil {
			return err
		}
		w.at = max(w.at, b.Next())
		w.previousMs = b.MaxTimestamp
		w.previousEpoch = b.Epoch
	}
	return nil
}

// holderLed reports whether the cluster state has the holder as the leader of an epoch. Rebuilt metadata do not show that.
func (x *pair) holderLed(epoch int32) bool {
	return slices.ContainsFunc(x.p.Changes, func(c kraft.Change) bool {
		return c.LeaderEpoch == epoch && x.holder.Broker.Is(c.Leader) && !x.p.Cluster.IsFromRebuild(&c)
	})
}

// writtenByMs returns when the segment of a batch was last appended to, or 0 if its file time is not credible. The cleaner
// preserves that time.
func writtenByMs(c *model.Copy, b *block.Block) int64 {
	if b.Summary || b.Segment < 0 || b.Segment >= len(c.Log.Segments) {
		return 0
	}
	modified := c.Log.Segments[b.Segment].Log.ModTime
	if modified.IsZero() || modified.UnixMilli() < b.MaxTimestamp-marginMs {
		return 0
	}
	return modified.UnixMilli()
}

// skipTo passes the offsets up to the holder's next batch.
func (w *walk) skipTo(next int64, around *gap) {
	for other := w.witnessed; other.OK && other.Block.Base < next; other.Advance() {
		b := &other.Block
		if b.Last >= w.at {
			w.addGap(replica.Span{From: w.at, To: b.Base}, around, true)
			w.onlyOnWitness(b, around)
			w.at = b.Next()
		}
		if b.Last >= next {
			break
		}
	}
	w.addGap(replica.Span{From: w.at, To: next}, around, true)
}

// onlyOnWitness handles a batch that the holder lacks.
func (w *walk) onlyOnWitness(b *block.Block, around *gap) {
	switch {
	case isOpaque(b):
		clear(w.open)
	case isThinned(b):
		w.addGap(replica.Span{From: b.Base, To: b.Next()}, around, b.Control())
	case b.Control():
		delete(w.open, b.ProducerID) // the cleaner did not remove this marker, so the holder lacks it for another reason
	}
}

// isOpaque reports whether a block may hide any record or marker.
func isOpaque(b *block.Block) bool { return b.Summary || !b.Whole() }

// isThinned reports whether the cleaner has removed some or all records of a batch.
func isThinned(b *block.Block) bool {
	return !isOpaque(b) && b.Records >= 0 && int64(b.Records) < b.Next()-b.Base
}

func (w *walk) batch(c *model.Copy, b *block.Block, around *gap) error {
	var twin *block.Block
	if other := w.witnessed; other.OK && other.Block.Base <= b.Last {
		twin = &other.Block
	}
	if isOpaque(b) || (twin != nil && isOpaque(twin)) {
		clear(w.open)
		return nil
	}
	if isThinned(b) && (twin == nil || isThinned(twin)) {
		w.addGap(replica.Span{From: b.Base, To: b.Next()}, around, b.Control())
	}
	if b.Legacy || !b.Attributes.Transactional() || b.Records == 0 {
		return nil
	}
	if b.Control() {
		return w.marker(c, b)
	}
	w.data(b, twin != nil && twin.Records != 0)
	return nil
}

// addGap notes offsets that both logs lack, at least in part. mayBeMarker is false inside a batch of data.
func (w *walk) addGap(s replica.Span, around *gap, mayBeMarker bool) {
	followsValue := len(w.values) > 0 && s.From > w.values[0].From
	if s.From >= s.To || (!followsValue && len(w.open) == 0) {
		return
	}
	if g := w.explained(s, around, w.fitsCleanedBatch); g != nil && followsValue {
		w.anyGaps.add(g)
	}
	g := w.explained(s, around, w.fitsMissingBatch)
	if g == nil {
		return
	}
	if followsValue {
		w.timelyGaps.add(g)
	}
	for _, t := range w.open {
		if mayBeMarker && len(t.pending) > 0 {
			t.ranges = append(t.ranges, t.pending...)
			t.records += t.pendingRecords
			t.gap = cmp.Or(t.gap, g)
			t.forgetPending()
		}
	}
}

// explained returns a gap with the latest absence that fits it, or nil.
func (w *walk) explained(s replica.Span, around *gap, fits func(absence, *gap) bool) *gap {
	g := *around
	g.Span = s
	for _, a := range slices.Backward(w.absences) {
		if fits(a, &g) {
			g.absence = a
			return &g
		}
	}
	return nil
}

func (t *transaction) forgetPending() {
	t.pending = nil
	t.pendingRecords = 0
}

func (w *walk) data(b *block.Block, isOnWitness bool) {
	t := w.open[b.ProducerID]
	if t == nil {
		t = &transaction{producer: b.ProducerID, epoch: b.ProducerEpoch}
		w.open[b.ProducerID] = t
	}
	// A transaction has one producer epoch.
	t.isProved = t.isProved || (len(t.ranges) > 0 && b.ProducerEpoch != t.epoch)
	if len(t.ranges) == 0 {
		t.epoch = b.ProducerEpoch
	}
	t.isKept = t.isKept || isOnWitness
	if t.isKept {
		t.forgetPending()
		return
	}
	t.pending = spans.Append(t.pending, replica.Span{From: b.Base, To: b.Next()})
	t.pendingRecords += int64(b.Records)
}

// marker ends a producer's transaction with a marker of the copy c.
func (w *walk) marker(c *model.Copy, b *block.Block) error {
	t := w.open[b.ProducerID]
	delete(w.open, b.ProducerID)
	if t == nil || len(t.ranges) == 0 {
		return nil
	}
	isAbort, err := aborts(c, b)
	if err != nil {
		return err
	}
	raise := int(b.ProducerEpoch) - int(t.epoch)
	switch {
	case isAbort && t.isProved:
		t.effect = model.RecordsHidden
	case isAbort:
		return nil
	case raise == 1 && !t.isProved:
		return nil // with transaction.version 2, this is the transaction's own commit
	default:
		t.effect = model.AbortedReadable
		t.isProved = t.isProved || raise > 1
	}
	w.unmarked = append(w.unmarked, t)
	return nil
}

// endOpen handles a transaction without any marker. The cleaner does not pass an open transaction, so it has ended on
// the witness.
func (w *walk) endOpen(t *transaction) {
	if len(t.ranges) == 0 {
		return
	}
	if t.isKept { // the producer has begun another transaction, whose marker will end both
		t.effect = model.AbortedReadable
	} else {
		t.effect = model.ConsumersStop
		t.isProved = true
	}
	w.unmarked = append(w.unmarked, t)
}

func aborts(c *model.Copy, marker *block.Block) (bool, error) {
	for r, err := range diff.Records(c.Content(), []replica.Span{{From: marker.Base, To: marker.Next()}}) {
		return slices.Equal(lists.Head(r.Key, 4), []byte{0, 0, 0, 0}), err // version 0, type ABORT
	}
	return false, nil
}
