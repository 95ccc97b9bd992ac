package salvage

import (
	"math"
	"slices"

	"kafsck/diff"
	"kafsck/diff/splice"
	"kafsck/epoch"
	"kafsck/incident/model"
	"kafsck/incident/past"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/epochfile"
	"kafsck/repair/plan"
	"kafsck/replica"
	"kafsck/replica/block"
	"kafsck/replica/placement"
)

// partitionBuilder holds the state of salvaging one partition.
//
//	copies                              line                             result
//	1 live     |--0--|XXXX|--2--|       chosen: leader, else the         |--0--|--0--|--2--|--2--|
//	2 live     |--0--|--0-|--2--|--2|   newest chain of epochs            from 1  2     1     2
//	3 stray    |--0--|--1--------|      1's batches, filled where
//	                                    a sibling holds the same ones
//	                                    on both sides of the hole        3's epoch 1: lost+found
type partitionBuilder struct {
	*builder
	p *model.Partition
	plan.SalvagedPartition
	sources         []*source
	line            []lineRun // the result, ascending
	ref             *source
	compacted       bool
	lastWide        bool           // the only sign of compaction is a last batch with fewer records than offsets
	logStart        int64          // batches below it are left out, because their records were deleted on purpose
	holes           []replica.Span // where the reference is damaged
	damagedHeaders  []block.Block  // the reference's damaged batches with readable headers, ordered by the offset in the header
	losses          []replica.Span // where a compacted reference has lost batches or a key's latest value
	target          splice.Target  // the epochs of the reference
	torn            bool           // the reference ends in bytes that do not form a batch
	final           bool           // the line is finished
	twinsOnly       bool           // accept only batches that a damaged header describes
	formerEnd       int64          // the highest offset that the log is known to have reached
	formerEndSource string
	result          output
	edits           []plan.Edit
	into            *newRoot
}

// source is one copy of the partition.
type source struct {
	*model.Copy
	*placement.Log
	t     *assemble.Target
	index int // index in SalvagedPartition.Copies
	rank  int // 0 for a live copy, higher for those set aside

	same           []placement.Extent // bytes that the result has too
	zones          []zone             // all other batches
	vanished       []replica.Span     // see findVanished
	needsRecheck   bool               // it has usable batches that the line lacks
	sharesBatch    bool               // it shares a batch with the line
	cleanedFurther bool               // the copy is intact, but lacks a value that the reference has before the reference's damage
}

// lineRun is a run of adjacent batches of one copy in the line.
type lineRun struct {
	src *source
	placement.Extent
	from, to     int64 // offsets [from, to)
	blocks       int64
	records      int64
	epoch        int32 // leader epoch of all its batches
	suspectEpoch bool  // a single batch with a suspect epoch
	replaces     bool  // a single batch that replaces one with another epoch
	legacy       bool
}

// maxDamagedHeaders bounds the damaged headers that are remembered as evidence.
const maxDamagedHeaders = 200_000

// collectSources finds the copies that could be read, and reports whether there is one.
func (w *partitionBuilder) collectSources() bool {
	for _, c := range w.p.Copies {
		if c.State == model.RemoteState || isKeptElsewhere(c) || c.Log == nil && c.Err == nil {
			continue
		}
		entry := plan.SalvagedOf{Broker: c.Broker.Name, State: string(c.State), Dir: c.Dir}
		x := &source{Copy: c, index: len(w.Copies)}
		switch {
		case c.Err != nil:
			entry.Error = c.Err.Error()
		case w.ByDir[c.Dir] == nil:
			entry.Error = "it is outside the input directories"
		}
		w.Copies = append(w.Copies, entry)
		if entry.Error != "" {
			continue
		}
		x.t = w.ByDir[c.Dir]
		x.rank = slices.Index([]replica.State{replica.Live, replica.Future, replica.Stray, replica.Delete, replica.Deleted, replica.Replaced, replica.Swap, replica.Cleaned}, c.State)
		if c.Extra {
			x.rank++
		}
		w.sources = append(w.sources, x)
	}
	return len(w.sources) > 0
}

func (w *partitionBuilder) release() {
	for _, x := range w.sources {
		x.Release()
	}
}

// run plans the partition.
func (w *partitionBuilder) run() {
	w.survey()
	w.chooseReference()
	w.addInputs()
	defer w.noteKeptElsewhere()
	if w.ref == nil {
		w.keepAllBytes()
		return
	}
	w.startFromReference()
	w.fillHoles()
	w.resolveConflicts()
	if w.planFiles(); w.Err() != nil {
		return
	}
	w.listGaps()
	w.noteRemoteListLoss()
	w.noteRevivedKeys()
	w.listOpenTxns()
	w.listChangedTxns()
	w.addAction()
}

// keepAllBytes handles a partition without a usable batch: everything goes to lost+found.
func (w *partitionBuilder) keepAllBytes() {
	w.Why = "no copy has an intact batch"
	w.note("nothing could be salvaged, so the result has no directory for this partition")
	for _, x := range w.sources {
		w.compare(x)
	}
	w.resolveConflicts()
	if slices.ContainsFunc(w.sources, func(x *source) bool {
		return slices.ContainsFunc(x.zones, func(z zone) bool { return z.why == zoneUnconfirmed || z.why == zoneRefuted })
	}) {
		w.Why = "no copy has an intact batch with a confirmed offset"
	}
	w.addAction()
}

// addInputs makes the logs and checkpoints of all copies inputs of the plan.
func (w *partitionBuilder) addInputs() {
	for _, x := range w.sources {
		p := x.Partition
		for _, seg := range x.Segments {
			w.addInput(p, seg.Log)
		}
		for f := range p.AllFiles() {
			if f.Kind == logdir.KindEpochs || f.Kind == logdir.KindPartitionMetadata {
				w.addInput(p, f)
			}
		}
		for _, f := range []*logdir.CheckpointFile{p.LogDir.HighWatermarks, p.LogDir.LogStarts} {
			if f != nil {
				w.addDirInput(p.LogDir, f.File)
			}
		}
	}
}

// startFromReference starts the line with the reference's usable batches, and records where it has holes.
func (w *partitionBuilder) startFromReference() {
	x := w.ref
	w.Line = x.index
	w.logStart = math.MinInt64
	if x.LogStartSource != "segment" && x.rank < 2 {
		w.logStart = x.LogStartOffset
	}
	if start, known := assemble.RecoverLogStart(w.p, x.Copy); known {
		w.logStart = start
	}
	if lost, isLost := past.LostBeforeUpload(w.p, x.Copy); isLost {
		w.logStart = min(w.logStart, lost.From)
	}
	at, damaged := x.Segments[0].BaseOffset, false
	ends := make([]int64, len(x.Segments)) // how far each segment is covered
	var prev *block.Block
	var named []replica.Span // damaged batches since prev with readable offsets
	var namedBytes int64
	for b := range x.Confirmed() {
		if b.Class != placement.Usable {
			damaged = damaged || b.Class != placement.Duplicate || b.Next() > at
			if b.Flaws == block.BadCRC && !b.Legacy && len(named) < maxDamagedHeaders {
				named, namedBytes = append(named, replica.Span{From: b.Base, To: b.Next()}), namedBytes+b.Length
			}
			if len(w.damagedHeaders) < maxDamagedHeaders && (b.Flaws == block.BadCRC || b.Relocated) {
				header := b.Block
				if b.Relocated {
					header.WrittenBase = b.Base
				}
				w.damagedHeaders = append(w.damagedHeaders, header)
			}
			continue
		}
		between := x.bytesBetween(prev, &b.Block)
		switch {
		case b.Base <= at:
		case between > 0 && between == namedBytes: // the damaged headers explain all bytes, so the cleaner made the rest of the gap
			w.holes = append(w.holes, named...)
		case damaged || between > 0:
			w.holes = append(w.holes, replica.Span{From: at, To: b.Base})
		}
		if x.lostBatchIn(at, b.Base) {
			w.losses = append(w.losses, replica.Span{From: at, To: b.Base})
		}
		named, namedBytes = named[:0], 0
		ends[b.Segment] = b.Position + b.Length
		at, damaged = b.Next(), false
		// A run cannot be split later, so it spans holes only if no other copy could fill them.
		w.line = appendRun(w.line, x, &b.Block, w.compacted && (len(w.sources) == 1 || len(w.line) >= maxLineRuns))
		prev = &b.Block
	}
	lists.SortBy(w.damagedHeaders, func(a block.Block) int64 { return a.WrittenBase })
	for i, seg := range x.Segments {
		w.torn = w.torn || (prev == nil || i >= prev.Segment) && seg.Log.Size > ends[i]
	}
	if w.logStart > w.end() { // the log ends below its checkpointed start
		w.logStart = math.MinInt64
	}
	w.findLaterEpochs()
	if w.compacted && x.rank == 0 {
		w.compareValues()
		w.losses = append(w.losses, x.vanished...)
	}
	w.losses = spans.Merge(w.losses)
}

// compareValues finds the latest values of keys that the reference or another live copy lacks. The cleaner never
// removes such a value, so the gap there is a loss.
func (w *partitionBuilder) compareValues() {
	missed := w.p.MissedRanges()
	for _, o := range w.sources {
		if o == w.ref || o.rank > 0 {
			continue
		}
		differences, err := diff.Pair(w.ref.Content(), o.Content(), diff.Options{Ruler: 0, Compacted: true})
		w.Check(err)
		for _, d := range differences {
			switch n := len(w.holes); {
			case d.Kind != diff.RecordLoss:
			case d.Bad == 0:
				w.losses = append(w.losses, spans.Gaps(missed, d.From, d.To)...)
			case d.Bad == 1 && n > 0 && d.From < w.holes[n-1].From && !epochfile.IsDamaged(o.Copy.Log):
				o.cleanedFurther = true // the tombstone that this copy has applied may be in the reference's damaged bytes
			}
		}
	}
}

// lostItsEnd reports whether the reference once had more than its usable batches.
func (w *partitionBuilder) lostItsEnd() bool {
	l := w.ref.Log
	return w.torn || slices.ContainsFunc([]*int64{l.HighWatermark, l.RecoveryPoint}, func(offset *int64) bool { return offset != nil && *offset > l.Usable.To })
}

// findLaterEpochs finds epochs that began after the reference's last batch. A batch of an earlier epoch that lies
// beyond the start of such an epoch belongs to another history.
func (w *partitionBuilder) findLaterEpochs() {
	x := w.ref
	newest := x.Lineage.Latest()
	w.target = splice.Target{Compacted: w.compacted, Epochs: x.Epochs, Trust: splice.IfDifferent}
	target := &w.target
	if f := x.Partition.Epochs; f != nil && f.Malformed == nil {
		for _, e := range f.Entries {
			if e.Epoch > newest && e.StartOffset >= w.end() {
				target.Later = append(target.Later, e)
			}
		}
	}
	// A leader that has written nothing began its epoch at its log end offset, provided that the log has not lost its
	// end since.
	c := epochfile.NewestLeadership(w.p)
	if c != nil && !w.p.Stale && !c.Uncertain && !w.lostItsEnd() && len(target.Later) == 0 && x.Copy.State == replica.Live && x.Broker.Known && c.Leader == x.Broker.ID && c.LeaderEpoch > newest {
		target.Later = append(target.Later, epoch.Entry{Epoch: c.LeaderEpoch, StartOffset: w.end()})
	}
}

// maxLineRuns limits memory. Beyond this many runs, a run may always span the holes of a compacted log.
const maxLineRuns = 300_000

// appendRun extends the last run with an adjacent batch, or starts a new run. If sparse is true, a run may skip
// offsets.
func appendRun(line []lineRun, x *source, b *block.Block, sparse bool) []lineRun {
	soft := b.Flaws&block.SuspectEpoch != 0
	if k := len(line) - 1; k >= 0 && !soft {
		if r := &line[k]; r.src == x && r.End() == placement.PlaceOf(b) && r.epoch == b.Epoch && !r.suspectEpoch && (sparse || r.to == b.Base) && r.legacy == b.Legacy {
			r.Length += b.Length
			r.to = b.Next()
			r.blocks++
			r.records += placement.Records(b)
			return line
		}
	}
	return append(line, lineRun{src: x, Extent: placement.ExtentOf(b), from: b.Base, to: b.Next(), blocks: 1, records: placement.Records(b), epoch: b.Epoch, suspectEpoch: soft, legacy: b.Legacy})
}

// end returns the offset after the line's last batch.
func (w *partitionBuilder) end() int64 {
	if last := lists.LastOrNil(w.line); last != nil {
		return last.to
	}
	return math.MinInt64
}

// survey classifies the batches of all copies.
func (w *partitionBuilder) survey() {
	var copies []*replica.Log
	for _, x := range w.sources {
		copies = append(copies, x.Copy.Log)
	}
	var logs []*placement.Log
	logs, w.compacted, w.lastWide = placement.Survey(w.Reader, copies, w.hasCompactPolicy())
	for i, x := range w.sources {
		x.Log = logs[i]
		if u := x.Usable; u.From <= u.To {
			w.Copies[x.index].From, w.Copies[x.index].To = u.From, u.To
		}
		if w.compacted {
			w.findVanished(x)
		}
		for _, f := range x.Indexes {
			w.addInput(x.Partition, f)
		}
		for _, err := range x.IndexErrors {
			w.note("an index of %s could not be read: %v", x.name(), err)
		}
	}
}
