package placement

import (
	"math"
	"slices"

	"kafsck/batch"
	"kafsck/replica"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
	"kafsck/replica/logread"
)

// offsetAnomalies are the anomalies that put the offsets of a log in doubt.
var offsetAnomalies = []anomaly.Kind{anomaly.BadChecksum, anomaly.JunkBytes, anomaly.ZeroHole, anomaly.EmbeddedBatch,
	anomaly.BaseOutOfLine, anomaly.Backwards, anomaly.Gap, anomaly.SegmentGap, anomaly.BelowSegment}

// Survey gathers the evidence that Confirmed needs from all copies of a partition. compactPolicy
// says that the topic is known to be compacted.
//
// compacted is true if the policy or the batches show compaction. onlyLast is true if, in some
// copy, the last batch is the only sign of compaction.
func Survey(r *logread.Reader, copies []*replica.Log, compactPolicy bool) (logs []*Log, compacted, onlyLast bool) {
	tooWide := map[batchKey]int64{}
	for i, c := range copies {
		l := open(r, c, slices.Concat(copies[:i], copies[i+1:]), true)
		logs, l.sparse = append(logs, l), compactPolicy
		onlyLast = l.inspect(tooWide) || onlyLast
	}
	compacted = compactPolicy
	for _, l := range logs {
		l.adoptWidths(tooWide)
		compacted = compacted || l.cleaned
	}
	for _, l := range logs {
		l.sparse = l.sparse || compacted
		l.measure()
	}
	gatherEvidence(logs)
	return logs, compacted, onlyLast
}

// inspect reads a log that may have wrong offsets. It finds out whether gaps are normal in the log,
// collects its islands, and adds its TooWide batches to tooWide. It reports whether the last batch
// is the only one with fewer records than offsets.
func (l *Log) inspect(tooWide map[batchKey]int64) bool {
	l.suspect, l.cleaned = l.has(offsetAnomalies...), l.Sparse
	var last *block.Block
	if end := l.LogEndOffset; end > 0 && l.Sparse {
		last = l.read.Find(l.Log, end-1, func(b *block.Block) bool { return Flawless(b) && b.Next() == end && NeededWidth(b) > 0 })
	}
	if !l.suspect && !l.HasLegacy && last == nil {
		return false
	}
	var holes holeCounter
	var thin thinFinder
	islands := islandFinder{log: l, suspect: l.needsConfirmation}
	unpack := batch.NewDecompressor(0)
	for b := range l.Claimed(math.MinInt64) {
		l.compressed = l.compressed || b.Flaws&block.Unreadable == 0 && b.Codec != batch.None
		switch b.Flaws & (corrupt | block.SuspectBase) {
		case block.BadCRC:
			holes.addDamaged(&b)
		case 0:
			if b.Legacy && b.Codec != batch.None && max(len(l.wrapped), len(l.evidence)) < maxTracked {
				l.openWrapper(&b, unpack)
			}
			holes.add(&b, l.Segments[b.Segment].BaseOffset)
			thin.add(&b)
			islands.add(&b)
		}
	}
	islands.add(nil)
	l.islands, l.sparse = islands.found, l.sparse || holes.normal()
	wide := thin.tooWide(l.sparse)
	if last != nil && l.endsAt(last.Base+NeededWidth(last)) {
		wide = append(wide, *last)
	}
	for _, b := range wide {
		l.widths[PlaceOf(&b)], tooWide[keyOf(&b)] = NeededWidth(&b), NeededWidth(&b)
	}
	l.suspect, l.cleaned = l.suspect || len(l.wrapped)+len(l.widths) > 0, thin.count > len(l.widths)
	return last != nil && thin.count == 1
}

// openWrapper takes the offsets of a compressed message of format 0 or 1 from the messages inside it.
func (l *Log) openWrapper(b *block.Block, unpack *batch.Decompressor) {
	raw, err := l.ReadRaw(b.Segment, b.Position, b.Length, nil)
	if !l.read.Check(err) {
		return
	}
	first, last := int64(-1), int64(-1)
	for r, err := range batch.LegacyRecords(raw, unpack) {
		if err != nil {
			return
		}
		if last = r.Offset; first < 0 {
			first = last
		}
	}
	if first >= 0 && b.Magic == 0 && last == b.WrittenBase+b.WrittenSpan()-1 { // inner offsets of format 0 are absolute and covered by the CRC
		l.evidence[PlaceOf(b)] = confirmed
	}
	if first >= 0 && last >= first && (first != b.Base || last != b.Last) {
		l.wrapped[PlaceOf(b)], b.Base, b.Last = [2]int64{first, last}, first, last
	}
}

// measure sets Usable and finds overlapping segments. A broker looks up an offset in the last segment
// that begins at or below it, so it never reads what an earlier segment has there.
func (l *Log) measure() {
	l.shadowedAt = slices.Repeat([]int64{math.MaxInt64}, len(l.Segments))
	none := Totals{From: math.MaxInt64, To: math.MinInt64}
	l.Usable = none
	end, recount := int64(math.MinInt64), l.suspect
	for b := range l.Claimed(math.MinInt64) {
		if b.Flaws&flawed == block.Misplaced && b.Position == 0 && b.Base >= l.Segments[b.Segment].BaseOffset && b.Base < end {
			for i := range b.Segment {
				l.shadowedAt[i] = min(l.shadowedAt[i], b.Base)
			}
		}
		if l.displaced(&b, end) {
			recount = true
		} else if l.Narrow(&b) || Flawless(&b) {
			end = b.Next()
			l.count(&b)
		}
	}
	if recount {
		l.Usable = none
		for b := range l.Confirmed() {
			if b.Class == Usable {
				l.count(&b.Block)
			} else if b.passesCRC() {
				l.Usable.Rejected++
			}
		}
	}
}

// count adds a usable batch to the totals. A swapped batch is counted as rejected, because it does
// not lie in its proper place.
func (l *Log) count(b *block.Block) {
	t := &l.Usable
	t.From, t.To = min(t.From, b.Base), max(t.To, b.Next())
	if _, swapped := Search(l.shifted, PlaceOf(b)); swapped {
		t.Rejected++
	} else {
		t.Offsets, t.Records = t.Offsets+b.Next()-b.Base, t.Records+Records(b)
	}
}
