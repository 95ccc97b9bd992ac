package salvage

import (
	"fmt"
	"math"
	"slices"

	"kafsck/epoch"
	"kafsck/internal/base/words"
	"kafsck/internal/logs/placement"
	"kafsck/repair/internal/assemble"
	"kafsck/repair/internal/epochfile"
	"kafsck/repair/internal/plan"
	"kafsck/replica"
)

// output is the log of the result.
type output struct {
	segments      []assemble.NewSegment
	holes         []outHole
	lineage       epoch.Lineage
	start         int64
	end           int64
	startLine     *int64 // of log-start-offset-checkpoint
	batches       int64
	records       int64
	bytes         int64
	legacy        bool
	lastBlock     *replica.Block // nil if it is empty
	suspectEpochs int64          // batches with a suspect epoch
	lastSuspect   bool           // the last batch is one

	producers        bool // some batch has a producer id
	tooManyProducers bool // too many for a snapshot
	txns             bool // some batch is transactional
	open             map[int64]plan.OpenTxn
	ended            int
}

// outHole is a hole between two batches of the result.
type outHole struct {
	from, to      int64
	before, after int32 // epochs of the batches around it, or -1
}

// maxProducers bounds the tracked producers. Package replica builds no larger snapshots.
const maxProducers = 500_000

// buildSegments distributes the line over the reference's segments, and beyond its ends over those of the other
// copies.
func (w *partitionBuilder) buildSegments() {
	o := &w.result
	o.open = map[int64]plan.OpenTxn{}
	seen := map[int64]struct{}{}
	ref := w.ref.log
	next := 0 // of ref's segments
	limit := int64(assemble.MaxSegmentBytes)
	for _, s := range ref.Segments {
		limit = min(max(limit, s.Log.Size), math.MaxInt32-(1<<20))
	}
	var prev *replica.Block
	var from *source
	rollAfter := false
	lastGap := int64(math.MinInt64)
	l := w.walkLine()
	defer l.stop()
	for ; l.ok; l.advance() {
		b, x := &l.block, w.line[l.at].src
		end := int64(math.MinInt64)
		if prev != nil {
			end = prev.Next()
			if b.Base > end {
				o.holes = append(o.holes, outHole{end, b.Base, prev.Epoch, b.Epoch})
				if !w.compacted || w.isMissing(&replica.Block{Base: end, Last: b.Base - 1}) {
					lastGap = b.Base
				}
			}
		}
		base, roll := b.Base, len(o.segments) == 0
		own := x.log.Segments[b.Segment].BaseOffset
		if roll {
			if own <= b.Base && x == w.ref { // keep the log start even if the first segments have no usable batch
				base = min(own, ref.Segments[0].BaseOffset)
			} else if own <= b.Base && (len(ref.Segments) == 0 || own <= ref.Segments[0].BaseOffset) {
				base = own
			} else if len(ref.Segments) > 0 && ref.Segments[0].BaseOffset <= b.Base {
				base = ref.Segments[0].BaseOffset
			}
			if base = max(base, min(w.logStart, b.Base)); b.Last-base > math.MaxInt32 {
				base = b.Base
			}
		}
		for next < len(ref.Segments) && ref.Segments[next].BaseOffset <= b.Base {
			if at := ref.Segments[next].BaseOffset; len(o.segments) > 0 && at >= end && at > o.last().Base && b.Last-at <= math.MaxInt32 {
				base, roll = at, true
			}
			next++
		}
		if k := len(o.segments); k > 0 && !roll {
			s := o.last()
			outside := len(ref.Segments) == 0 || b.Base < ref.Segments[0].BaseOffset || b.Base >= w.ref.log.Usable.To
			switch {
			case x != w.ref && outside && own >= end && own <= b.Base && own > s.Base && (from != x || prev.Segment != b.Segment):
				base, roll = own, true
			case b.Last-s.Base > math.MaxInt32, s.Size+b.Length > limit, rollAfter:
				roll = true
			}
		}
		if roll {
			o.segments = append(o.segments, assemble.NewSegment{Base: base})
		}
		s := o.last()
		s.Pieces = assemble.AppendPiece(s.Pieces, w.Piece(x.copy, x.log.Stored(placement.ExtentOf(b))[0]))
		s.Size, o.bytes = s.Size+b.Length, o.bytes+b.Length
		rollAfter = b.Flaws&replica.SuspectEpoch != 0
		if rollAfter {
			o.suspectEpochs++
		}
		o.lastSuspect = rollAfter
		o.count(b, lastGap, seen)
		y := *b
		prev, from = &y, x
	}
	if w.Err() != nil {
		return
	}
	for i, s := range ref.Segments {
		if i == len(ref.Segments)-1 && (prev == nil || s.BaseOffset == prev.Next()) && (len(o.segments) == 0 || s.BaseOffset > o.last().Base) {
			o.segments = append(o.segments, assemble.NewSegment{Base: max(s.BaseOffset, min(w.logStart, math.MaxInt64-1))})
		}
	}
	o.end = o.last().Base
	if prev != nil {
		o.end = prev.Next()
	}
	o.lastBlock = prev
	if o.lastSuspect && o.last().Base < o.end { // so that a recovery does not read it
		o.segments = append(o.segments, assemble.NewSegment{Base: o.end})
	}
}

func epochOrNil(e int32) *int32 {
	if e < 0 {
		return nil
	}
	return &e
}

func (o *output) last() *assemble.NewSegment { return &o.segments[len(o.segments)-1] }

// count follows epochs, records and transactions.
func (o *output) count(b *replica.Block, lastGap int64, seen map[int64]struct{}) {
	o.batches++
	o.lineage = o.lineage.Add(b.Epoch, b.Base, b.Next())
	if b.Legacy {
		o.legacy = true
		return
	}
	o.records += placement.Records(b)
	if b.ProducerID < 0 {
		return
	}
	o.producers = true
	if len(seen) < maxProducers {
		seen[b.ProducerID] = struct{}{}
	} else if _, ok := seen[b.ProducerID]; !ok {
		o.tooManyProducers = true
	}
	o.txns = o.txns || b.Attributes.Transactional()
	open, is := o.open[b.ProducerID]
	switch {
	case b.Control() && b.Records > 0:
		o.last().Markers = true
		if is {
			delete(o.open, b.ProducerID)
			if open.From < lastGap {
				o.ended++
			}
		}
	case b.Control() || !b.Attributes.Transactional():
	case !is && len(o.open) < maxProducers:
		o.open[b.ProducerID] = plan.OpenTxn{ProducerID: b.ProducerID, Epoch: b.ProducerEpoch, From: b.Base}
	}
}

// planFiles plans the files of the new partition directory.
func (w *partitionBuilder) planFiles() {
	if w.buildSegments(); w.Err() != nil {
		return
	}
	o := &w.result
	w.chooseLogStart()
	cache := epochfile.ForNewLog(w.Reader, w.p, w.ref.copy, o.lineage, o.start, o.end, o.startLine != nil)
	r := w.rootFor(w.p, w.ref)
	r.dirs[w.p.Name] = true
	n := assemble.NewLog{Topic: w.p.Topic, Partition: w.p.Number, TopicID: w.p.TopicID, Segments: o.segments, Epochs: cache, Start: o.start, End: o.end, Line: o.startLine, Compacted: w.compacted, Snapshots: o.producers && !o.tooManyProducers}
	if o.tooManyProducers {
		r.unclean = true
		w.note("the log has more than %d producers, so no producer snapshot is written; the broker scans the log once when it starts", maxProducers)
	}
	if w.p.TopicID == "" {
		w.note("no copy has the topic id, so the result has no partition.metadata; Kafka 3.8 and later rename such a directory to -stray")
	}
	w.chooseHighWatermark()
	if n.HighWatermark = w.report.HighWatermark; r.Spec.Partition {
		w.note("no copy has a meta.properties with node and cluster ids, so the result is only a partition directory; a broker scans the log once when it starts")
	}
	if o.suspectEpochs > 0 {
		w.note("%s a leader epoch that conflicts with the adjacent batches, and no copy has the right epoch. The records are intact and are kept unchanged. "+
			"An epoch that is too high blocks followers; kafsck repair plan on the result then offers to remove the batch", words.Count(o.suspectEpochs, "batch has", "batches have"))
	}
	w.noteUncomparedTail()
	w.noteWideEnd()
	w.report.Root, w.report.LogStartOffset, w.report.LogEndOffset = r.Index, o.start, o.end
	w.report.Batches, w.report.Bytes = o.batches, o.bytes
	if !o.legacy {
		w.report.Records = &o.records
	}
	promise := n.Promise(r.Index)
	w.report.Epochs = promise.Epochs
	if v := w.opt.Kafka; w.p.TopicID != "" || v.Major < 3 || v.Major == 3 && v.Minor < 8 {
		w.Plan.Promises = append(w.Plan.Promises, promise)
	}
	w.edits, w.into = n.Edits(r.Spec.Partition), r
}

// noteUncomparedTail warns if other copies continue the log where the reference lost its tail, which may have
// differed.
func (w *partitionBuilder) noteUncomparedTail() {
	short := slices.ContainsFunc([]*int64{w.ref.log.HighWatermark, w.ref.log.RecoveryPoint, &w.ref.log.LogEndOffset}, func(at *int64) bool { return at != nil && *at > w.ref.log.Usable.To })
	if i := slices.IndexFunc(w.line, func(r lineRun) bool { return r.from >= w.ref.log.Usable.To }); i >= 0 && (w.torn || short) && w.ref.rank == 0 {
		w.note("after offset %d, %s has no intact batch, so the result continues with batches of %s, although the two could not be compared", w.ref.log.Usable.To-1, w.ref.name(), w.line[i].src.name())
	}
}

// noteWideEnd warns if the log end rests on one batch that claims more offsets than it has records.
func (w *partitionBuilder) noteWideEnd() {
	if b := w.result.lastBlock; b != nil && w.lastWide && !w.hasCompactPolicy() {
		if n := placement.NeededWidth(b); n > 0 {
			w.note("the log end may be too high: the last batch claims offsets %d–%d but has %s, and nothing else shows that this log was compacted", b.Base, b.Last, words.Count(int(min(n, math.MaxInt32)), "record", "records"))
		}
	}
}

// chooseLogStart starts the result at its first segment, or at the reference's checkpointed log start.
func (w *partitionBuilder) chooseLogStart() {
	o, x := &w.result, w.ref.log
	o.start = o.segments[0].Base
	v, ok := epochfile.LogStart(x.Partition)
	if x.LogStartSource == "epoch-file" {
		v, ok = x.LogStartOffset, true
	}
	if start, known := assemble.RecoverLogStart(w.p, w.ref.copy); known {
		v, ok = start, true
	}
	if w.ref.rank > 1 {
		ok = false
	}
	switch {
	case !ok || v < 0:
	case v > o.end:
		w.note("log-start-offset-checkpoint says %d, which is above the log end, %d. A broker would delete the entire log, so the result omits that line", v, o.end)
	default:
		o.startLine = &v
		o.start = max(o.start, v)
	}
}

// chooseHighWatermark takes the highest one among the copies that share the result's history.
func (w *partitionBuilder) chooseHighWatermark() {
	o := &w.result
	best, by, lowered := int64(-1), "", false
	for _, x := range w.sources {
		h := x.log.HighWatermark
		if h == nil || x.rank > 1 || x.log.Usable.From >= x.log.Usable.To || *h <= x.log.Usable.From {
			continue
		}
		if w.Find(x.copy.Log, min(*h, x.log.Usable.To)-1, x.holds) == nil {
			continue
		}
		w.noteFormerEnd(*h, "the high watermark of "+x.name())
		if v := min(*h, o.end); v > best {
			best, by, lowered = v, x.name(), *h > o.end
		}
	}
	if best < 0 {
		w.report.HighWatermarkWhy = "no matching copy has one"
		return
	}
	w.report.HighWatermark = &best
	w.report.HighWatermarkWhy = fmt.Sprintf("from %s", by)
	if lowered {
		w.report.HighWatermarkWhy = fmt.Sprintf("the log end offset; the high watermark of %s is higher", by)
	}
}

// holds reports whether the result has a batch of this copy as well.
func (x *source) holds(b *replica.Block) bool {
	_, inside := placement.Search(x.same, placement.PlaceOf(b))
	return inside
}

// noteFormerEnd records evidence that the log once reached an offset.
func (w *partitionBuilder) noteFormerEnd(to int64, by string) {
	if to > w.result.end && to > w.formerEnd && to-w.result.end < math.MaxInt32 {
		w.formerEnd, w.formerEndSource = to, by
	}
}
