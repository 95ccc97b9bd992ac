package salvage

import (
	"errors"
	"math"
	"slices"
	"sort"

	"kafsck/epoch"
	"kafsck/internal/words"
	"kafsck/repair/assemble"
	"kafsck/repair/epochfile"
	"kafsck/repair/plan"
	"kafsck/replica/block"
	"kafsck/replica/placement"
)

// output is the log of the result.
type output struct {
	segments      assemble.Layout
	holes         []outHole
	lineage       epoch.Lineage
	start         int64
	end           int64
	startLine     *int64 // the entry for log-start-offset-checkpoint
	batches       int64
	records       int64
	bytes         int64
	legacy        bool
	lastBlock     *block.Block // nil if it is empty
	lastSource    *source      // the copy that lastBlock comes from
	suspectEpochs int64        // batches with a suspect epoch

	hasMarker map[int64]bool // has an entry for each producer id
	txns      bool           // some batch is transactional
	open      map[int64]plan.OpenTxn
	ended     int
}

// outHole is a hole between two batches of the result.
type outHole struct {
	from, to      int64
	before, after int32 // epochs of the batches around it, or -1
}

// maxProducers bounds the tracked producers. Package replica builds no larger snapshots.
const maxProducers = 500_000

// layOut distributes the line over segments, and notes its holes.
func (w *partitionBuilder) layOut() {
	o := &w.result
	o.open = map[int64]plan.OpenTxn{}
	o.hasMarker = map[int64]bool{}
	limit := int64(assemble.MaxSegmentBytes)
	for _, s := range w.ref.Segments {
		limit = min(max(limit, s.Log.Size), math.MaxInt32-(1<<20))
	}
	lastGap := int64(math.MinInt64)
	l := w.walkLine()
	defer l.stop()
	for ; l.ok; l.advance() {
		b, x := l.block, w.line[l.at].src
		if prev := o.lastBlock; prev != nil && b.Base > prev.Next() {
			o.holes = append(o.holes, outHole{prev.Next(), b.Base, prev.Epoch, b.Epoch})
			if !w.compacted || w.isMissing(&block.Block{Base: prev.Next(), Last: b.Base - 1}) {
				lastGap = b.Base
			}
		}
		o.segments.At(w.segmentFor(x, &b, limit)).Add(w.Piece(x.Copy, x.Stored(placement.ExtentOf(&b))[0]))
		o.count(&b, lastGap)
		o.lastBlock, o.lastSource = &b, x
	}
	active := assemble.ActiveBase(w.ref.Copy.Log)
	if o.lastBlock == nil {
		o.end = max(active, min(w.logStart, math.MaxInt64-1))
		o.segments.At(o.end)
	} else if o.end = o.lastBlock.Next(); active == o.end || hasSuspectEpoch(o.lastBlock) {
		o.segments.At(o.end)
	}
}

// segmentFor returns the base offset of the segment for the next batch of the line, which comes from x. The result uses
// the segment boundaries of the reference, and those of the other copies outside the reference's range. limit is the
// maximum file size.
func (w *partitionBuilder) segmentFor(x *source, b *block.Block, limit int64) int64 {
	o, ref := &w.result, w.ref.Segments
	prev, own := o.lastBlock, x.Segments[b.Segment].BaseOffset
	if prev == nil { // the log start stays where it was, even if the first batches are lost
		if base := max(min(b.Base, own, ref[0].BaseOffset), min(w.logStart, b.Base)); assemble.Indexable(base, b.Last) {
			return base
		}
		return b.Base
	}
	current := o.segments.Last()
	between := func(base int64) bool { return prev.Next() <= base && base <= b.Base }
	i := sort.Search(len(ref), func(i int) bool { return ref[i].BaseOffset > b.Base }) - 1
	outside := i < 0 || b.Base >= w.ref.Usable.To
	switch {
	case i >= 0 && between(ref[i].BaseOffset) && assemble.Indexable(ref[i].BaseOffset, b.Last):
		return ref[i].BaseOffset
	case outside && x != w.ref && between(own) && (o.lastSource != x || prev.Segment != b.Segment):
		return own
	case !assemble.Indexable(current.Base, b.Last), current.Size+b.Length > limit, hasSuspectEpoch(prev):
		return b.Base
	}
	return current.Base
}

// hasSuspectEpoch reports whether the header of a batch probably has a wrong leader epoch. Such a batch ends its
// segment, because a recovery reads the last segment and would adopt that epoch.
func hasSuspectEpoch(b *block.Block) bool { return b.Flaws&block.SuspectEpoch != 0 }

func epochOrNil(e int32) *int32 {
	if e < 0 {
		return nil
	}
	return &e
}

// count adds a batch to the result's epochs, record count and transactions.
func (o *output) count(b *block.Block, lastGap int64) {
	o.batches, o.bytes = o.batches+1, o.bytes+b.Length
	if hasSuspectEpoch(b) {
		o.suspectEpochs++
	}
	o.lineage = o.lineage.Add(b.Epoch, b.Base, b.Next())
	if b.Legacy {
		o.legacy = true
		return
	}
	o.records += placement.Records(b)
	if b.ProducerID < 0 {
		return
	}
	if len(o.hasMarker) <= maxProducers {
		o.hasMarker[b.ProducerID] = o.hasMarker[b.ProducerID] || b.Control()
	}
	o.txns = o.txns || b.Attributes.Transactional()
	open, is := o.open[b.ProducerID]
	switch {
	case b.Control() && b.Records > 0:
		o.segments.Last().Markers = true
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
	if w.layOut(); w.Err() != nil {
		return
	}
	o := &w.result
	w.joinRemotePart()
	w.chooseLogStart()
	p := w.p
	start, hasRemotePart := assemble.RemoteStart(p, w.ref.Copy)
	if hasRemotePart {
		o.startLine = new(start)
		o.start = max(o.segments[0].Base, start)
	} else {
		start = o.start
	}
	cache, err := epochfile.ForNewLog(w.Reader, p, w.ref.Copy, o.lineage, start, o.end, o.startLine != nil)
	if refusal, isRefused := errors.AsType[*epochfile.NoRemoteEpochs](err); isRefused {
		err = w.refuse(refusal.Error())
	}
	if !w.Check(err) || !w.Check(w.refuseShortOfRemote()) {
		return
	}
	r := w.rootFor(p, w.ref)
	r.dirs[p.Name] = true
	n := assemble.NewLog{Topic: p.Topic, Partition: p.Number, TopicID: p.TopicID, Segments: o.segments, Epochs: cache, Start: o.start, End: o.end, Line: o.startLine, Compacted: w.compacted, Snapshots: true}
	if hasRemotePart {
		w.keepRemoteProducers(&n)
	}
	if len(o.hasMarker) > maxProducers {
		n.Snapshots, r.unclean = false, true
		w.note("the log has more than %d producers, so no producer snapshot is written; the broker scans the log once when it starts", maxProducers)
	}
	if p.TopicID == "" {
		w.note("no copy has the topic id, so the result has no partition.metadata; Kafka 3.8 and later rename such a directory to -stray")
	}
	w.chooseHighWatermark()
	report := &w.SalvagedPartition
	if n.HighWatermark = report.HighWatermark; r.Spec.Partition {
		w.note("no copy has a meta.properties with node and cluster ids, so the result is only a partition directory; a broker scans the log once when it starts")
	}
	if o.suspectEpochs > 0 {
		w.note("%s a leader epoch that conflicts with the adjacent batches, and no copy has the right epoch. The records are intact and are kept unchanged. "+
			"An epoch that is too high blocks followers; kafsck repair plan on the result then offers to remove the batch", words.Count(o.suspectEpochs, "batch has", "batches have"))
	}
	w.noteUncomparedTail()
	w.noteWideEnd()
	report.Root, report.LogStartOffset, report.LogEndOffset = r.Index, o.start, o.end
	report.Batches, report.Bytes = o.batches, o.bytes
	if !o.legacy {
		report.Records = &o.records
	}
	promise := n.Promise(r.Index)
	report.Epochs = promise.Epochs
	if p.TopicID != "" || w.opt.Kafka.Before(3, 8) { // without a topic id, Kafka 3.8 and later set the directory aside instead of loading it
		w.Plan.Promises = append(w.Plan.Promises, promise)
	}
	w.edits, w.into = n.Edits(r.Spec.Partition), r
}

// noteUncomparedTail warns if other copies continue the log where the reference lost its tail, which may have
// differed.
func (w *partitionBuilder) noteUncomparedTail() {
	short := w.lostItsEnd() || w.ref.LogEndOffset > w.ref.Usable.To
	if i := slices.IndexFunc(w.line, func(r lineRun) bool { return r.from >= w.ref.Usable.To }); i >= 0 && short && w.ref.rank == 0 {
		w.note("after offset %d, %s has no intact batch, so the result continues with batches of %s, although the two could not be compared", w.ref.Usable.To-1, w.ref.name(), w.line[i].src.name())
	}
}

// noteWideEnd warns if the log end offset depends on one batch that claims more offsets than it has records.
func (w *partitionBuilder) noteWideEnd() {
	if b := w.result.lastBlock; b != nil && w.lastWide && !w.hasCompactPolicy() {
		if n := placement.NeededWidth(b); n > 0 {
			w.note("the log end may be too high: the last batch claims offsets %d–%d but has %s, and nothing else shows that this log was compacted", b.Base, b.Last, words.Records(min(n, math.MaxInt32)))
		}
	}
}

// chooseLogStart starts the result at its first segment, or at the reference's checkpointed log start.
func (w *partitionBuilder) chooseLogStart() {
	o, x := &w.result, w.ref.Log
	o.start = o.segments[0].Base
	v, ok := x.Partition.LogStartLine().Loaded()
	if x.LogStartSource == "epoch-file" {
		v, ok = x.LogStartOffset, true
	}
	if start, known := assemble.RecoverLogStart(w.p, w.ref.Copy); known {
		v, ok = start, true
	}
	switch {
	case !ok || v < 0 || w.ref.rank > 1: // a checkpoint entry does not apply to a directory that was set aside
	case v > o.end:
		w.note("log-start-offset-checkpoint says %d, which is above the log end, %d. A broker would delete the entire log, so the result omits that line", v, o.end)
	default:
		o.startLine = &v
		o.start = max(o.start, v)
	}
}

// chooseHighWatermark picks the highest high watermark among the copies. The high watermark of a diverged copy refers
// to other records, so a copy counts only if the result has its last committed batch.
func (w *partitionBuilder) chooseHighWatermark() {
	r := &w.SalvagedPartition
	r.HighWatermarkWhy = "no matching copy has one"
	for _, x := range w.sources {
		h := x.HighWatermark
		if h == nil || x.rank > 1 || x.Usable.From >= x.Usable.To || *h <= x.Usable.From {
			continue
		}
		if w.Find(x.Copy.Log, min(*h, x.Usable.To)-1, x.holds) == nil {
			continue
		}
		w.noteFormerEnd(*h, "the high watermark of "+x.name())
		if v := min(*h, w.result.end); r.HighWatermark == nil || v > *r.HighWatermark {
			r.HighWatermark, r.HighWatermarkWhy = &v, words.If(v == *h, "from "+x.name(), "the log end offset; the high watermark of "+x.name()+" is higher")
		}
	}
}

// holds reports whether the result has a batch of this copy as well.
func (x *source) holds(b *block.Block) bool {
	_, inside := placement.Search(x.same, placement.PlaceOf(b))
	return inside
}
