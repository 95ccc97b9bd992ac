package dump

import (
	"context"
	"errors"
	"iter"
	"math"
	"slices"

	"kafsck/batch"
	"kafsck/internal/exit"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/logdir/logseek"
	"kafsck/records/search"
	"kafsck/report/dumptext"
	"kafsck/segment"
)

// dumpLog decodes a file of record batches.
func (d *Dumper) dumpLog(ctx context.Context, t *target, f rofs.File, size int64) error {
	l := logDump{Dumper: d, t: t, size: size, nextOffset: t.baseOffset, decompressor: batch.NewDecompressor(batch.DefaultLimit)}
	if !d.hasFilter() {
		l.printHeading() // With a filter, the heading waits for the first match.
	}
	defer d.changed.Check(t.file)
	defer l.flush(math.MaxInt64, false)
	l.file = d.markedFile(ctx, t)
	file := l.file.File
	gaps := search.NewGaps(file, l.addGap)
	defer gaps.End()
	start, seeks := d.startOf(ctx, t, size)
	parts := plainParts(f, size, t.baseOffset, start)
	if d.search != nil {
		parts = d.reader.Parts(file)
		start = file.From
	}
	for p, err := range parts {
		if err != nil {
			return err
		}
		gaps.Add(p)
		if d.stopped(ctx) || d.Positions.Given && p.Frame.Pos > d.Positions.Last {
			break
		}
		if d.copy != nil {
			d.copy.beginFrame(f, p.Frame, l.nextOffset)
		}
		l.addFrame(ctx, p)
		if d.hasEnough() {
			break
		}
		if seeks && l.isPastOffsets(p.Frame) {
			d.sum.Bytes -= size - p.Frame.End()
			break
		}
	}
	d.sum.Bytes -= start
	return nil
}

// seekFrom is the size from which a segment is read only around --offsets. A smaller one is read in full, which also
// finds batches that are out of order.
const seekFrom = 4 << 20

// startOf returns the position at which to begin, and reports whether the file is read only around --offsets.
func (d *Dumper) startOf(ctx context.Context, t *target, size int64) (position int64, seeks bool) {
	if !d.asksOnlyOffsets() {
		return 0, false
	}
	log, canSeek := seekableLog(t.owner.dir, t.file.Name, size)
	if !canSeek {
		return 0, false
	}
	position, err := log.StartFor(ctx, d.Offsets.First)
	return position, err == nil
}

// seekableLog finds a segment in its directory, if it is large enough to be worth a seek. dir may be nil.
func seekableLog(dir *logdir.Partition, name string, size int64) (log logseek.Log, found bool) {
	if dir == nil || size < seekFrom {
		return log, false
	}
	at := slices.IndexFunc(dir.Segments, func(s *logdir.Segment) bool { return s.Log != nil && s.Log.Name == name })
	return logseek.Log{Segments: dir.Segments, At: at}, at >= 0
}

// isPastOffsets reports whether a frame is the second intact batch in a row after --offsets. One alone may have a damaged
// base offset.
func (l *logDump) isPastOffsets(f *segment.Frame) bool {
	wasPast := l.pastOffsets
	l.pastOffsets = f.Kind == segment.Batch && f.Damage == nil && f.Batch.BaseOffset > l.Offsets.Last
	return wasPast && l.pastOffsets
}

// plainParts yields the frames of a file without searching them.
func plainParts(f rofs.File, size, baseOffset, start int64) iter.Seq2[*search.Part, error] {
	return func(yield func(*search.Part, error) bool) {
		p := new(search.Part)
		for frame, err := range segment.Walk(f, size, segment.ScanOptions{From: start, NextOffset: baseOffset}) {
			p.Frame = frame
			if !yield(p, err) {
				return
			}
		}
	}
}

// addGap reports a part of the file in which a selection may have missed something. The batches of --offsets need no such
// report, since the output has every frame between them.
func (l *logDump) addGap(g search.Gap) {
	hasRange := l.Times.Given || l.Epochs.Given || (l.Offsets.Given && l.Records)
	hasCondition := l.where.asksRecords() || l.where.asksBatches()
	isSearch := hasRange || hasCondition || l.picksRecords()
	if !isSearch || !l.Positions.Overlaps(g.Position, g.Position+g.Length-1) {
		return
	}
	l.unsearched.Add(l.t.heading(l.size), g)
	if g.Damage {
		l.Fail(exit.Findings)
	}
	if g.Limit {
		l.Fail(exit.Incomplete)
	}
}

// logDump prints one file of record batches.
type logDump struct {
	*Dumper
	t              *target
	file           *LogFile
	size           int64
	headingPrinted bool
	decompressor   *batch.Decompressor

	// pending holds the frames that are not batches. They have no offsets of their own, so only the
	// next batch shows whether they lie within --offsets.
	pending         []segment.Frame
	nextOffset      int64 // the offset after the previous batch; negative if unknown
	previousMatched bool  // the previous batch matched the filters
	pastOffsets     bool  // the previous frame was an intact batch after --offsets
	afterZeros      bool  // the frame that was printed last consisted of zeros

	decoded       dumptext.DumpRecord // reused for each record
	deferredBatch *segment.Frame      // a batch that is printed only when one of its records matches
}

// maxPending limits the memory of logDump.pending. When more frames accumulate, they are printed
// without waiting for the next batch.
const maxPending = 1000

// printHeading prints the file's name, unless it has been printed already.
func (l *logDump) printHeading() {
	if !l.headingPrinted {
		l.headingPrinted = true
		l.printFileName(l.t, l.size)
	}
}

// addFrame prints a batch, or a range of other bytes, if it matches the filters.
func (l *logDump) addFrame(ctx context.Context, p *search.Part) {
	f := p.Frame
	l.notShown.add(f, 1)
	var first, last int64
	switch f.Kind {
	case segment.Batch:
		first, last = f.Batch.BaseOffset, f.Batch.LastOffset()
	case segment.Legacy:
		first, last = f.Legacy.Offset, f.Legacy.Offset
		if f.Legacy.Codec() != batch.None && l.nextOffset >= 0 && l.nextOffset < first {
			first = l.nextOffset // A compressed wrapper stores only its last offset.
		}
	default:
		if !l.Positions.Overlaps(f.Pos, f.End()-1) || !l.where.frame(f) || l.picksRecords() {
			return
		}
		w := *f
		w.Raw, w.Batch.Raw = nil, nil
		if l.pending = append(l.pending, w); !l.hasRange() || len(l.pending) > maxPending {
			l.flush(math.MaxInt64, true)
		}
		return
	}
	if p.IsSummary {
		l.where.batch(f) // It notes the kind of line if that lacks a field.
		l.countSearched(p)
		l.nextOffset = last + 1
		return
	}
	// A damaged header can put the last offset below the first. The first offset then decides alone.
	inOffsets := l.Offsets.Overlaps(first, last) || last < first && l.Offsets.Contains(first)
	inHeaderRanges := inOffsets && l.inEpochs(f) && l.inTimes(p)
	// A search has tested the records themselves, which a damaged header may contradict.
	inRanges := (inHeaderRanges || len(p.Hits) > 0) && l.Positions.Overlaps(f.Pos, f.End()-1)
	wanted := inRanges && l.where.batch(f)
	if !wanted || !l.showsRecords() {
		l.countUnjudged(f)
	}
	l.flush(first, wanted)
	if last >= first && last < math.MaxInt64 {
		l.nextOffset = last + 1
	}
	if l.previousMatched = wanted; !wanted {
		l.afterZeros = false
		return
	}
	l.deferredBatch = nil
	if l.search != nil {
		l.deferredBatch = f
	} else {
		l.printFrame(f)
	}
	if l.showsRecords() {
		l.records(ctx, p)
	}
}

// showsRecords reports whether batches are printed with their records. Whoever asks for one offset wants its record, but the
// lines of JSON depend only on --records.
func (l *logDump) showsRecords() bool {
	isOneOffset := l.asksOnlyOffsets() && l.Offsets.First == l.Offsets.Last
	return l.Records || (isOneOffset && !l.App.JSON && !l.App.Quiet)
}

// printDeferredBatch prints the current batch before the first of its records that matches.
func (l *logDump) printDeferredBatch() {
	if f := l.deferredBatch; f != nil {
		l.deferredBatch = nil
		l.printFrame(f)
	}
}

// inTimes reports whether a batch or message may contain a timestamp within --times.
func (l *logDump) inTimes(p *search.Part) bool {
	f := p.Frame
	times := &l.Times
	if !times.Given {
		return true
	}
	if f.Kind == segment.Legacy {
		if f.Legacy.Codec() != batch.None {
			return times.Overlaps(0, f.Legacy.Timestamp) // A wrapper stores only its latest timestamp.
		}
		return times.Contains(f.Legacy.Timestamp)
	}
	h := &f.Batch.Header
	first := h.BaseTimestamp
	switch {
	case h.Attributes.TimestampType() == batch.LogAppendTime:
		first = h.MaxTimestamp
	case h.Attributes.DeleteHorizon():
		first = 0 // The header holds the delete horizon instead of the first timestamp.
	}
	if times.Overlaps(min(first, h.MaxTimestamp), h.MaxTimestamp) {
		return true
	}
	// The header does not give the lowest timestamp: a later record may be older than the first.
	// Look at the records themselves if they are going to be printed.
	if l.search != nil {
		return p.Searched > 0 || p.Err != nil
	}
	if !l.Records || h.MaxTimestamp < times.First || f.Raw == nil || h.Attributes.TimestampType() == batch.LogAppendTime {
		return false
	}
	for r, err := range f.Batch.Records(l.decompressor) {
		if err != nil {
			return true // Show the batch, so that the user sees the decoding error.
		}
		if times.Contains(r.Timestamp) {
			return true
		}
	}
	return false
}

// flush prints the pending frames if they could contain offsets within --offsets. end is the base
// offset of the next batch, and nextMatches says whether that batch matches the filters. The frames
// match --times and --epochs if the batch before or after them does.
func (l *logDump) flush(end int64, nextMatches bool) {
	if len(l.pending) == 0 {
		return
	}
	opt := l.Options
	inOffsets := opt.Offsets.Overlaps(l.nextOffset, max(end, l.nextOffset))
	inTimesAndEpochs := !opt.Times.Given && !opt.Epochs.Given || l.previousMatched || nextMatches
	if inOffsets && inTimesAndEpochs {
		for i := range l.pending {
			l.printFrame(&l.pending[i])
		}
	}
	clear(l.pending)
	l.pending = l.pending[:0]
}

// damageCount counts the frames with a fault that a crash does not explain, and among them the batches with a wrong CRC.
type damageCount struct{ frames, badCRCs int64 }

func (c *damageCount) add(f *segment.Frame, n int64) {
	if f.Damage == nil || f.Kind == segment.Torn {
		return
	}
	c.frames += n
	if f.Kind != segment.Junk && errors.Is(f.Damage, batch.ErrCRC) {
		c.badCRCs += n
	}
}

// printFrame prints a frame, adds it to the summary and sets the exit code for any damage.
func (l *logDump) printFrame(f *segment.Frame) {
	l.printHeading()
	l.out.Frame(f)
	l.notShown.add(f, -1)
	s := &l.sum
	hole := l.afterZeros
	l.afterZeros = f.Kind == segment.Zeros
	switch f.Kind {
	case segment.Batch, segment.Legacy:
		if hole {
			l.Fail(exit.Findings) // Zeros followed by a batch are a hole, not preallocated space.
		}
		s.Batches++
		l.cover(f)
		if f.Kind == segment.Legacy {
			s.Records++
		} else {
			s.Records += int64(max(f.Batch.RecordCount, 0))
		}
		if errors.Is(f.Damage, batch.ErrCRC) {
			s.BadCRC++
		} else {
			s.Verified += f.Len
			if f.Damage != nil {
				s.Flawed++
			}
		}
		if f.Damage != nil {
			l.Fail(exit.Findings)
		}
	case segment.Junk:
		s.Other += f.Len
		if errors.Is(f.Damage, segment.ErrBudget) {
			l.Fail(exit.Incomplete)
		}
		l.Fail(exit.Findings)
	default: // Zeros and an incomplete last batch are normal after a broker was killed.
		s.Other += f.Len
	}
}
