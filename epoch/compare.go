package epoch

import (
	"fmt"
	"slices"

	"kafsck/internal/words"
)

// DifferenceKind names one way in which leader-epoch-checkpoint can differ from
// the batches of its log.
type DifferenceKind string

// The kinds of difference. Whether one is legitimate depends on more than its
// kind: see Difference.
const (
	// The file as a whole.
	FileMalformed   DifferenceKind = "file-malformed"     // Kafka refuses it
	FileAbsent      DifferenceKind = "file-absent"        // there is none
	FileEmpty       DifferenceKind = "file-empty"         // it has no entries, and batches carry epochs
	FileOnOldFormat DifferenceKind = "file-on-old-format" // entries for messages that carry no epochs
	RemoteMissing   DifferenceKind = "remote-missing"     // it lacks epochs of the segments in remote storage

	// One entry.
	NotMonotonic     DifferenceKind = "not-monotonic"      // Kafka drops it when loading, because it contradicts an adjacent entry
	EqualStart       DifferenceKind = "equal-start"        // its successor starts at the same offset
	BeyondEnd        DifferenceKind = "beyond-log-end"     // it starts above the log end
	AtEnd            DifferenceKind = "at-log-end"         // it starts at the log end and no batch carries it
	BelowStart       DifferenceKind = "below-log-start"    // it starts below the log start
	AtStart          DifferenceKind = "at-log-start"       // it starts at the log start, inside the epoch's batches
	InsideFirstEpoch DifferenceKind = "inside-first-epoch" // the first entry starts inside the first epoch's batches
	WrongStart       DifferenceKind = "wrong-start"        // it starts above the epoch's first batch
	InsideOtherEpoch DifferenceKind = "inside-other-epoch" // it starts where batches carry another epoch
	CompactedAway    DifferenceKind = "compacted-away"     // compaction removed the entry's batches
	BatchesDamaged   DifferenceKind = "batches-damaged"    // the entry's batches exist but are damaged
	BatchesMissing   DifferenceKind = "batches-missing"    // the entry's batches are missing without an explanation

	// One epoch of the batches.
	EpochMissing   DifferenceKind = "epoch-missing"    // no entry for it
	EpochFallsBack DifferenceKind = "epoch-falls-back" // it is lower than one before it in the log
)

// Difference is a disagreement between the file and the batches, or between the file and what Kafka loads from it.
type Difference struct {
	Kind DifferenceKind
	// Epoch and StartOffset are those of the entry, or of the batches where there is
	// no entry; -1 when the file as a whole is meant.
	Epoch       int32
	StartOffset int64
	// Want is the entry that would match the batches, as "EPOCH START". It is empty if there should be no entry.
	Want string
	// Legitimate is set if a healthy broker can cause this difference.
	Legitimate bool
	Reason     string // the likely cause and what follows, for people
}

// Comparison is what Compare looks at. Offsets are Kafka log offsets; ends are
// exclusive.
type Comparison struct {
	Batches   Lineage // the epochs in the batch headers, with suspect ones corrected
	HasLegacy bool    // messages of format 0 or 1, which carry no epoch

	File          []Entry // leader-epoch-checkpoint as written
	FileAbsent    bool
	FileMalformed bool  // Kafka refuses the file; File may hold the part that parses
	Loaded        Cache // as Kafka holds it after loading

	LogStart, LogEnd int64
	// LatestStart is the offset below which records were deleted, although LogStart does not show that yet. If it is nil,
	// a first entry inside its epoch counts as such a deletion, unless a segment begins there.
	LatestStart *int64
	// FirstBatch and FirstBatchLast are base and last offset of the first batch, -1
	// without one.
	FirstBatch, FirstBatchLast int64
	// SegmentStarts are the base offsets of the segments, ascending. They distinguish a partial rebuild from a log
	// start that has moved. They may be nil.
	SegmentStarts []int64
	// Damaged are the offsets of damaged batches. Batches does not include them, because their epochs cannot be
	// trusted.
	Damaged []Range

	Rebuilt   bool // the next start reads the log from its first segment, and so writes the file again
	Compacted bool // the cleaner may have removed batches
	Live      bool // a broker loads this directory as a replica of its own (also -future)
}

// maxDifferences bounds the answer: a file may hold millions of lines.
const maxDifferences = 1000

// Compare lists how leader-epoch-checkpoint differs from the batches of its log, with the likely cause of each
// difference. The order is: the file as a whole, its entries as written, then epochs without an entry. At most 1,000
// differences are returned.
func Compare(in Comparison) []Difference {
	c := comparer{in: in, rebuilt: in.Batches.Rebuild().TruncateFromStart(in.LogStart)}
	if c.wholeFile() {
		return c.out
	}
	c.batches = indexOf(in.Batches)
	kept := c.replay()
	c.head(kept)
	c.findDeletion()
	for i := range c.visible {
		c.entry(i)
	}
	c.missing()
	return c.out
}

// Agrees reports whether all differences are legitimate.
func Agrees(ds []Difference) bool {
	for i := range ds {
		if !ds[i].Legitimate {
			return false
		}
	}
	return true
}

type comparer struct {
	in      Comparison
	rebuilt Cache // from batches, cut at the log start
	batches rangeIndex
	// visible is the file after replay, cut at the log start as Kafka cuts it when
	// the log start moves; firstWritten is where its first entry starts in the file.
	visible      Cache
	firstWritten int64
	deletedBelow int64 // the log start, or the first entry if a deletion has put it there
	out          []Difference
}

// bad adds a difference that is a defect.
func (c *comparer) bad(k DifferenceKind, e int32, start int64, want, reason string, args ...any) {
	c.say(k, e, start, want, false, reason, args...)
}

// fine adds a difference that healthy brokers can cause.
func (c *comparer) fine(k DifferenceKind, e int32, start int64, want, reason string, args ...any) {
	c.say(k, e, start, want, true, reason, args...)
}

func (c *comparer) say(k DifferenceKind, e int32, start int64, want string, legitimate bool, reason string, args ...any) {
	if len(c.out) < maxDifferences {
		c.out = append(c.out, Difference{Kind: k, Epoch: e, StartOffset: start, Want: want, Legitimate: legitimate, Reason: fmt.Sprintf(reason, args...)})
	}
}

// emptyCache says what an empty cache leads to (LeaderEpochFileCache.endOffsetFor).
const emptyCache = "As a follower, the replica truncates its log to the high watermark. As a leader, it cannot tell followers where older epochs end"

const rebuiltAtStart = "the next start recovers the entire log and writes the file again"

// wholeFile judges the file as a whole. It returns true if that makes checking the entries unnecessary.
func (c *comparer) wholeFile() bool {
	in := &c.in
	switch {
	case in.FileMalformed:
		c.bad(FileMalformed, -1, -1, "", "Kafka cannot parse the file, so it takes the entire log directory offline or fails to start")
		return true
	case in.FileAbsent && len(c.rebuilt) == 0:
		if in.HasLegacy {
			c.fine(FileAbsent, -1, -1, "", "messages of format 0 and 1 have no leader epochs, so Kafka keeps no file for them")
		} else {
			c.fine(FileAbsent, -1, -1, "", "there is no file, and there are no batches that would need one")
		}
		return true
	case in.FileAbsent && !in.Live:
		c.fine(FileAbsent, -1, -1, "", "there is no file; no broker loads this directory as a replica")
		return true
	case in.FileAbsent && in.Rebuilt:
		c.fine(FileAbsent, -1, -1, pairs(c.rebuilt), "the file is missing, but %s", rebuiltAtStart)
		return true
	case in.FileAbsent:
		c.bad(FileAbsent, -1, -1, pairs(c.rebuilt), "the file is missing, which Kafka accepts silently. %s", emptyCache)
		return true
	case len(in.File) == 0 && len(c.rebuilt) == 0:
		return true
	case len(in.File) == 0 && in.LogStart == in.LogEnd:
		// All records were deleted, and then a start dropped the entry that this had left at the log end.
		return true
	case len(in.File) == 0 && !in.Live:
		c.fine(FileEmpty, -1, -1, "", "Kafka empties the file of a directory that it is about to delete")
		return true
	case len(in.File) == 0 && in.Rebuilt:
		c.fine(FileEmpty, -1, -1, pairs(c.rebuilt), "the file is empty, but %s", rebuiltAtStart)
		return true
	case len(in.File) == 0:
		c.bad(FileEmpty, -1, -1, pairs(c.rebuilt), "the file is empty although the batches have epochs, so it was lost or emptied by hand. Kafka accepts this silently. %s", emptyCache)
		return true
	}
	return false
}

// replay puts the file's lines through assign as Kafka does when it loads them,
// and names every line that does not survive. The result is in file order.
func (c *comparer) replay() Cache {
	in := &c.in
	type line struct {
		entry    Entry
		evicted  *Entry // the later line that made Kafka drop this one
		repeated bool   // the line before it has the same epoch and an earlier start
	}
	lines := make([]line, len(in.File))
	var kept []int
	for i := range in.File {
		e := in.File[i]
		lines[i].entry = e
		if n := len(kept); n > 0 && lines[kept[n-1]].entry.Epoch == e.Epoch && e.StartOffset >= lines[kept[n-1]].entry.StartOffset {
			lines[i].repeated = true
			continue
		}
		for n := len(kept); n > 0; n-- {
			last := &lines[kept[n-1]]
			if last.entry.Epoch < e.Epoch && last.entry.StartOffset < e.StartOffset {
				break
			}
			last.evicted = &lines[i].entry
			kept = kept[:n-1]
		}
		kept = append(kept, i)
	}
	for i := range lines {
		l, by := &lines[i].entry, lines[i].evicted
		switch {
		case lines[i].repeated:
			c.bad(NotMonotonic, l.Epoch, l.StartOffset, "", "epoch %d is listed twice, and Kafka ignores this second entry; the file was edited or damaged", l.Epoch)
		case by == nil:
		case by.StartOffset == l.StartOffset && by.Epoch > l.Epoch && c.confirmed(*by) && !c.batches.has(l.Epoch):
			c.fine(EqualStart, l.Epoch, l.StartOffset, "", "the leader of epoch %d wrote nothing; Kafka 2.0.0 and earlier keep such an entry, and later releases drop it when they load the file", l.Epoch)
		default:
			c.bad(NotMonotonic, l.Epoch, l.StartOffset, "", "Kafka drops this entry because of the later line %q; epochs and start offsets must increase. The file was edited or damaged", pair(*by))
		}
	}
	out := make(Cache, len(kept))
	for i, k := range kept {
		out[i] = lines[k].entry
	}
	return out
}

// confirmed reports whether an entry starts at the first batch of its epoch or, without such a batch, at the log end.
func (c *comparer) confirmed(e Entry) bool {
	if f, ok := c.batches.first[e.Epoch]; ok {
		return f == e.StartOffset
	}
	return e.StartOffset == c.in.LogEnd
}

// head cuts the entries at the log start, and names what differs there only
// because the log start moved.
func (c *comparer) head(kept Cache) {
	in := &c.in
	logStart := in.LogStart
	c.visible = kept.TruncateFromStart(logStart)
	if len(kept) == 0 {
		return
	}
	c.firstWritten = c.visible[0].StartOffset
	below := len(kept) - len(c.visible) // entries cut off altogether
	first := kept[below]
	if first.StartOffset < logStart {
		c.firstWritten = first.StartOffset
		if below > 0 {
			c.fine(BelowStart, kept[0].Epoch, kept[0].StartOffset, "", "this entry and %d more start below the log start, %d; either the file has not been rewritten since the log start moved, or the older offsets are in tiered storage", below, logStart)
			return
		}
		c.fine(BelowStart, first.Epoch, first.StartOffset, "", "the log start is %d; either the file has not been rewritten since the log start moved, or the older offsets are in tiered storage", logStart)
		return
	}
	if below > 0 { // the first remaining entry starts exactly at the log start
		c.fine(BelowStart, kept[0].Epoch, kept[0].StartOffset, "", "%d entries, from this one on, are below the log start, %d; either the file has not been rewritten since the log start moved, or the older offsets are in tiered storage", below, logStart)
	}
	if f, ok := c.batches.first[first.Epoch]; ok && first.StartOffset == logStart && f < logStart {
		if f == in.FirstBatch && first.StartOffset <= in.FirstBatchLast {
			c.fine(AtStart, first.Epoch, first.StartOffset, "", "the first batch starts at %d, and the log start, %d, is inside it; records were deleted up to there, or the replica was rebuilt from the leader's log start", f, logStart)
		} else {
			c.fine(AtStart, first.Epoch, first.StartOffset, "", "retention or DeleteRecords moved the log start to %d, inside this epoch; its batches on disk start at %d", logStart, f)
		}
	}
}

// findDeletion sets deletedBelow.
func (c *comparer) findDeletion() {
	in := &c.in
	c.deletedBelow = in.LogStart
	if len(c.visible) == 0 {
		return
	}
	e := c.visible[0]
	if in.LatestStart != nil {
		c.deletedBelow = max(in.LogStart, min(*in.LatestStart, e.StartOffset))
		return
	}
	first, has := c.startOf(e.Epoch)
	_, atSegment := slices.BinarySearch(in.SegmentStarts, e.StartOffset)
	_, _, isInOther := c.batches.other(e.Epoch, e.StartOffset, e.StartOffset+1)
	isInsideEpoch := has && first < e.StartOffset && e.StartOffset <= in.LogEnd
	if isInsideEpoch && !atSegment && !isInOther {
		c.deletedBelow = e.StartOffset
	}
}

// entry judges one entry of the file against the batches.
func (c *comparer) entry(i int) {
	in, e := &c.in, c.visible[i]
	next := in.LogEnd // where the epoch ends according to the file
	if i+1 < len(c.visible) {
		next = min(next, c.visible[i+1].StartOffset)
	}
	start := e.StartOffset // as written
	if i == 0 {
		start = c.firstWritten
	}
	first, has := c.startOf(e.Epoch)
	want := ""
	if has {
		want = pair(Entry{Epoch: e.Epoch, StartOffset: first})
	}
	switch {
	case has && first == e.StartOffset:
	case has && first < e.StartOffset && i > 0: // only a deletion, which cuts the first entry, can do that above the end
		c.startsLate(i, start, first, want)
	case e.StartOffset > in.LogEnd:
		c.bad(BeyondEnd, e.Epoch, start, want, "this replica once reached offset %d, but its log ends at %d. The end of the log was lost, or it was truncated just before the broker stopped. Kafka drops the entry when it loads the file", e.StartOffset, in.LogEnd)
	case has && first < e.StartOffset:
		c.startsLate(i, start, first, want)
	case has:
		c.startsEarly(e, start, first, want)
	case e.StartOffset == in.LogEnd && start < in.LogStart:
		// All batches of the log have expired or are in tiered storage, which head has already reported.
	case e.StartOffset == in.LogEnd:
		c.atEnd(i, start)
	default:
		c.withoutBatches(e, start, next)
	}
}

// startOf returns the offset at which an epoch starts according to the batches. That is the start which log recovery
// would record. Recovery skips an epoch that is lower than an earlier one, and the start is then its first batch.
func (c *comparer) startOf(e int32) (int64, bool) {
	if i, ok := search(c.rebuilt, e); ok {
		return c.rebuilt[i].StartOffset, true
	}
	f, ok := c.batches.first[e]
	return f, ok && f >= c.in.LogStart
}

// startsLate judges an entry above the first batch of its epoch.
func (c *comparer) startsLate(i int, start, first int64, want string) {
	in, e := &c.in, c.visible[i]
	if other, at, ok := c.batches.other(e.Epoch, e.StartOffset, e.StartOffset+1); ok {
		c.insideOther(e, start, other, at, want)
		return
	}
	_, atSegment := slices.BinarySearch(in.SegmentStarts, e.StartOffset)
	switch {
	case i == 0 && e.StartOffset <= c.deletedBelow:
		c.fine(InsideFirstEpoch, e.Epoch, start, want, "the batches of the first epoch start at %d, but the log start has moved to %d; log-start-offset-checkpoint is written once a minute and does not show that yet", first, e.StartOffset)
	case atSegment:
		c.bad(WrongStart, e.Epoch, start, want, "the batches have epoch %d from offset %d on, but the entry starts at a segment boundary, %d; Kafka rebuilt the file from that segment and skipped the earlier ones", e.Epoch, first, e.StartOffset)
	default:
		c.bad(WrongStart, e.Epoch, start, want, "the batches have epoch %d from offset %d on, so the file was edited or rebuilt from only part of the log%s", e.Epoch, first,
			words.When(i == 0, ", or a crash has undone a deletion of records"))
	}
}

// startsEarly judges an entry below the first batch of its epoch.
func (c *comparer) startsEarly(e Entry, start, first int64, want string) {
	if other, at, ok := c.batches.other(e.Epoch, e.StartOffset, first); ok {
		c.insideOther(e, start, other, at, want)
		return
	}
	if c.damaged(e.StartOffset, first) {
		c.fine(BatchesDamaged, e.Epoch, start, want, "the first batches of this epoch, at offsets %s, are damaged; nothing contradicts the entry", words.Span(e.StartOffset, first))
		return
	}
	if c.in.Compacted {
		c.fine(CompactedAway, e.Epoch, start, want, "compaction removed the first batches of this epoch, so the entry is still correct")
		return
	}
	c.bad(BatchesMissing, e.Epoch, start, want, "the first batches of this epoch, at offsets %s, are missing from the log", words.Span(e.StartOffset, first))
}

// atEnd judges an entry at the log end that no batch carries.
func (c *comparer) atEnd(i int, start int64) {
	e := c.visible[i]
	switch newest := c.in.Batches.Latest(); {
	case e.Epoch < newest:
		c.bad(InsideOtherEpoch, e.Epoch, start, "", "the batches before offset %d already have epoch %d, so an older epoch cannot start there; the file was edited", e.StartOffset, newest)
	case i+1 < len(c.visible):
		c.bad(BeyondEnd, e.Epoch, start, "", "the batches of this epoch are missing, and the log ends where the epoch began. Kafka drops the entry when it loads the file")
	default:
		c.fine(AtEnd, e.Epoch, start, "", "this broker was elected leader in epoch %d and has written nothing since. Kafka drops the entry when it loads the file", e.Epoch)
	}
}

// withoutBatches judges an entry below the log end whose epoch no batch has. According to the file, that epoch ends at
// next.
func (c *comparer) withoutBatches(e Entry, start, next int64) {
	if other, at, ok := c.batches.other(e.Epoch, e.StartOffset, next); ok {
		c.insideOther(e, start, other, at, "")
		return
	}
	if c.damaged(e.StartOffset, next) {
		c.fine(BatchesDamaged, e.Epoch, start, "", "the batches of this epoch, at offsets %s, are damaged; nothing contradicts the entry", words.Span(e.StartOffset, next))
		return
	}
	if c.in.Compacted {
		c.fine(CompactedAway, e.Epoch, start, "", "compaction removed all batches of this epoch, so the entry is still correct")
		return
	}
	c.bad(BatchesMissing, e.Epoch, start, "", "the batches of this epoch, at offsets %s, are missing from the log", words.Span(e.StartOffset, next))
}

// damaged reports whether damaged batches cover all offsets in [from, to).
func (c *comparer) damaged(from, to int64) bool {
	for _, d := range c.in.Damaged {
		if d.From <= from && from < d.To {
			from = d.To
		}
	}
	return from >= to
}

// insideOther reports an entry that the batches contradict: at the offset at, they have the epoch other.
func (c *comparer) insideOther(e Entry, start int64, other int32, at int64, want string) {
	switch {
	case other >= 0:
		c.bad(InsideOtherEpoch, e.Epoch, start, want, "the batches at offset %d have epoch %d, so the file was edited or copied from another replica. This entry would make a replica truncate at the wrong offset", at, other)
	case len(c.batches.first) == 0:
		for _, d := range c.out {
			if d.Kind == FileOnOldFormat {
				return
			}
		}
		c.bad(FileOnOldFormat, e.Epoch, start, "", "no batch in this log has a leader epoch (message format 0 or 1), but Kafka would truncate by these entries, so followers may discard large ranges. "+
			"Kafka 2.1.1 to 3.x delete the file while the topic uses such a format; 4.x keeps it")
	default:
		c.bad(InsideOtherEpoch, e.Epoch, start, want, "the messages at offset %d have no leader epoch (format 0 or 1), so no epoch can start there; the file was edited", at)
	}
}

// missing reports the epochs that the batches have but the loaded file lacks.
func (c *comparer) missing() {
	in := &c.in
	var list []int // positions in rebuilt
	older := Agrees(c.out)
	c.rebuilt = c.rebuilt.TruncateFromStart(c.deletedBelow)
	start := in.LogStart
	if in.LatestStart != nil {
		start = c.deletedBelow
	}
	hasBatches := map[int32]bool{}
	for _, b := range in.Batches {
		hasBatches[b.Epoch] = hasBatches[b.Epoch] || b.To > start
	}
	for i, r := range c.rebuilt {
		// Records were deleted up to the log end, or up to offsets that the cleaner then emptied. The epoch below the
		// log start has no batches left, so Kafka has dropped its entry.
		_, isListed := search(c.visible, r.Epoch)
		if !isListed && hasBatches[r.Epoch] && r.StartOffset < in.LogEnd {
			list = append(list, i)
			older = older && r.Epoch > c.visible.Latest()
		}
	}
	cause := "the file was edited, or lost and rebuilt from part of the log"
	switch {
	case older:
		cause = "the file is older than the log, because a write failed (disk full) or an old copy was restored"
	case Agrees(c.out) && len(list) == 1 && list[0] == 0 && c.rebuilt[0].Epoch == 0:
		cause = "Kafka 2.1 to 2.6.0 omit epoch 0 when they recover a log; otherwise the file was edited, or rebuilt from part of the log"
	}
	for _, i := range list {
		r, end := c.rebuilt[i], in.LogEnd
		if i+1 < len(c.rebuilt) {
			end = c.rebuilt[i+1].StartOffset
		}
		c.bad(EpochMissing, r.Epoch, r.StartOffset, pair(r), "offsets %s have epoch %d, but the file has no entry for it: %s", words.Span(r.StartOffset, end), r.Epoch, cause)
	}
	all, seen := in.Batches.Rebuild(), map[int32]bool{}
	for _, r := range in.Batches {
		if r.Epoch < 0 || r.To <= in.LogStart || seen[r.Epoch] {
			continue
		}
		seen[r.Epoch] = true
		if _, ok := search(all, r.Epoch); ok {
			continue
		}
		if _, ok := search(c.visible, r.Epoch); ok {
			continue
		}
		c.fine(EpochFallsBack, r.Epoch, r.From, "", "the batches at offset %d have epoch %d, although earlier batches have newer epochs. "+
			"Fast leader changes cause this before Kafka 2.0 (KIP-279), and the log may have diverged without being truncated", r.From, r.Epoch)
	}
}
