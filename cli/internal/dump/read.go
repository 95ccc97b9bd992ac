package dump

import (
	"context"
	"errors"
	"math"

	"kafsck/batch"
	"kafsck/checkpoint"
	"kafsck/internal/base/exit"
	"kafsck/internal/files/rofs"
	"kafsck/query"
	"kafsck/report"
	"kafsck/segment"
)

// maxTextFile bounds the text files that dump reads, in bytes.
const maxTextFile = 32 << 20

// dumpFile decodes one file.
func (d *Dumper) dumpFile(ctx context.Context, t *target) {
	d.where.setFile(t)
	if t.kind.isLog() || t.kind.isIndex() {
		if err := d.binaryFile(ctx, t); err != nil {
			d.failed(t.path, segment.PlainCause(err))
		}
		return
	}
	if t.kind == kindOther {
		if d.matchFile(t, max(t.file.Size, 0), query.Line{Kind: query.OtherFile, Name: t.file.Name, Why: otherFiles[t.file.Name]}) {
			d.out.Other(t.file.Name, otherFiles[t.file.Name])
		}
		return
	}
	b, err := t.file.ReadAll(maxTextFile)
	if err != nil {
		d.failed(t.path, segment.PlainCause(err))
		return
	}
	var bad *checkpoint.Malformed
	var line query.Line
	var show func()
	switch t.kind {
	case kindEpochs:
		f := checkpoint.ParseEpochs(b)
		line, bad = query.Line{Kind: query.EpochFile, Epochs: f}, f.Malformed
		show = func() { d.out.Epochs(f) }
	case kindWatermarks, kindRecovery, kindLogStarts, kindCleaner:
		f := checkpoint.ParseOffsets(b)
		line, bad = query.Line{Kind: query.OffsetFile, Offsets: f, Name: string(t.kind)}, f.Malformed
		show = func() { d.out.Offsets(string(t.kind), f) }
	case kindPartition:
		f := checkpoint.ParsePartitionMetadata(b)
		line, bad = query.Line{Kind: query.PartitionFile, Partition: f}, f.Malformed
		show = func() { d.out.PartitionMetadata(f) }
	case kindProperties:
		f := checkpoint.ParseMetaProperties(b)
		line, bad = query.Line{Kind: query.PropertiesFile, Properties: f}, f.Malformed
		show = func() { d.out.MetaProperties(f) }
	case kindQuorum:
		f := checkpoint.ParseQuorumState(b)
		line, bad = query.Line{Kind: query.QuorumFile, Quorum: f}, f.Malformed
		show = func() { d.out.QuorumState(f) }
	case kindCleanShutdown:
		f := checkpoint.ParseCleanShutdown(b)
		line = query.Line{Kind: query.ShutdownFile, Shutdown: f}
		show = func() { d.out.CleanShutdown(f) }
	default:
		panic("cli: dump of unknown kind " + string(t.kind))
	}
	if !d.matchFile(t, int64(len(b)), line) {
		return
	}
	show()
	if bad != nil && !t.ignored() {
		d.a.Fail(exit.Findings)
	}
}

// matchFile counts a text file, and prints its heading if --where matches it.
func (d *Dumper) matchFile(t *target, size int64, line query.Line) bool {
	d.sum.Files++
	d.sum.Bytes += size
	if !d.where.match(line) {
		return false
	}
	d.printHeading(t, size)
	return true
}

func (d *Dumper) printHeading(t *target, size int64) {
	d.named = true
	d.out.File(&report.DumpFile{Path: t.path, Size: size, Partition: t.owner.partition, TopicID: t.owner.topicID, Broker: t.owner.broker, Ignored: t.ignored()})
}

// binaryFile opens and decodes a log, an index or a producer snapshot.
func (d *Dumper) binaryFile(ctx context.Context, t *target) error {
	d.indexes = d.indexes || t.kind.isIndex()
	f, err := t.file.Open()
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	d.sum.Files++
	d.sum.Bytes += info.Size()
	if t.kind.isIndex() {
		return d.dumpIndex(ctx, t, f, info.Size())
	}
	return d.log(ctx, t, f, info.Size())
}

// log decodes a file of batches.
func (d *Dumper) log(ctx context.Context, t *target, f rofs.File, size int64) error {
	l := logDump{d: d, t: t, size: size, next: t.baseOffset, decompressor: batch.NewDecompressor(batch.DefaultLimit), decoder: t.owner.decoder}
	if t.kind != kindLog {
		l.decoder = t.kind
	}
	if !d.opt.hasFilter() {
		l.begin() // else only a log with something to show is named
	}
	defer d.changed.Check(t.file)
	for frame, err := range segment.Scan(f, size, segment.ScanOptions{NextOffset: t.baseOffset}) {
		if err != nil {
			l.flush(math.MaxInt64, false)
			return err
		}
		if d.stopped(ctx) {
			return nil
		}
		if d.opt.Positions.Given && frame.Pos > d.opt.Positions.Last {
			break
		}
		l.addFrame(ctx, &frame)
	}
	l.flush(math.MaxInt64, false)
	return nil
}

// logDump is the state of one log.
type logDump struct {
	d            *Dumper
	t            *target
	size         int64
	begun        bool
	decompressor *batch.Decompressor
	decoder      Kind // what its records are; kindNone for a user topic

	// Bytes outside batches wait here until the next batch shows which offsets they could hold.
	waiting []segment.Frame
	next    int64 // offset after the last batch; negative if unknown
	shown   bool  // the last batch was shown
	zeros   bool  // the last frame shown was zeros

	heldBack *segment.Frame // a batch to show once one of its records matches
}

// maxWaiting bounds logDump.waiting; beyond it bytes are shown, asked for or not.
const maxWaiting = 1000

func (l *logDump) begin() {
	if !l.begun {
		l.begun = true
		l.d.printHeading(l.t, l.size)
	}
}

func (l *logDump) addFrame(ctx context.Context, f *segment.Frame) {
	var first, last int64
	switch f.Kind {
	case segment.Batch:
		first, last = f.Batch.BaseOffset, f.Batch.LastOffset()
	case segment.Legacy:
		first, last = f.Legacy.Offset, f.Legacy.Offset
		if f.Legacy.Codec() != batch.None && l.next >= 0 && l.next < first {
			first = l.next // a wrapper says where it ends only
		}
	default:
		if !l.d.opt.Positions.overlaps(f.Pos, f.End()-1) || !l.d.where.frame(f) {
			return
		}
		w := *f
		w.Raw, w.Batch.Raw = nil, nil
		if l.waiting = append(l.waiting, w); !l.d.opt.hasRange() || len(l.waiting) > maxWaiting {
			l.flush(math.MaxInt64, true)
		}
		return
	}
	wanted := (l.d.opt.Offsets.overlaps(first, last) || last < first && l.d.opt.Offsets.Contains(first)) &&
		l.d.opt.Positions.overlaps(f.Pos, f.End()-1) && l.inEpochs(f) && l.inTimes(f) && l.d.where.batch(f)
	l.flush(first, wanted)
	if last >= first && last < math.MaxInt64 {
		l.next = last + 1
	}
	if l.shown = wanted; !wanted {
		l.zeros = false
		return
	}
	if l.heldBack = nil; l.d.where.filtersRecords() {
		l.heldBack = f // until one of its records is shown
	} else {
		l.show(f)
	}
	switch {
	case !l.d.opt.Records:
	case f.Kind == segment.Batch:
		l.records(ctx, f)
	case f.Kind == segment.Legacy:
		l.legacyRecords(ctx, f)
	}
}

// showBatch shows the batch of a record that is shown.
func (l *logDump) showBatch() {
	if f := l.heldBack; f != nil {
		l.heldBack = nil
		l.show(f)
	}
}

// inTimes reports whether a batch or message could hold a timestamp that was asked for.
func (l *logDump) inTimes(f *segment.Frame) bool {
	times := &l.d.opt.Times
	if !times.Given {
		return true
	}
	if f.Kind == segment.Legacy {
		if f.Legacy.Codec() != batch.None {
			return times.overlaps(0, f.Legacy.Timestamp) // a wrapper has that of its latest message
		}
		return times.Contains(f.Legacy.Timestamp)
	}
	h := &f.Batch.Header
	first := h.BaseTimestamp
	switch {
	case h.Attributes.TimestampType() == batch.LogAppendTime:
		first = h.MaxTimestamp
	case h.Attributes.DeleteHorizon():
		first = 0 // that of the first record is not written
	}
	if times.overlaps(min(first, h.MaxTimestamp), h.MaxTimestamp) {
		return true
	}
	// A record may be older than the first one of its batch.
	if !l.d.opt.Records || h.MaxTimestamp < times.First || f.Raw == nil || h.Attributes.TimestampType() == batch.LogAppendTime {
		return false
	}
	for r, err := range f.Batch.Records(l.decompressor) {
		if err != nil {
			return true // it is shown that they cannot be decoded
		}
		if times.Contains(r.Timestamp) {
			return true
		}
	}
	return false
}

// flush prints the waiting bytes if they could hold a requested offset below end, where the next batch
// begins. They match a range of times or epochs if either neighbouring batch does.
func (l *logDump) flush(end int64, next bool) {
	if len(l.waiting) > 0 && l.d.opt.Offsets.overlaps(l.next, max(end, l.next)) && (!l.d.opt.Times.Given && !l.d.opt.Epochs.Given || l.shown || next) {
		for i := range l.waiting {
			l.show(&l.waiting[i])
		}
	}
	clear(l.waiting)
	l.waiting = l.waiting[:0]
}

// show prints a frame and counts it.
func (l *logDump) show(f *segment.Frame) {
	l.begin()
	l.d.out.Frame(f)
	s := &l.d.sum
	hole := l.zeros
	l.zeros = f.Kind == segment.Zeros
	switch f.Kind {
	case segment.Batch, segment.Legacy:
		if hole {
			l.d.a.Fail(exit.Findings) // zeros before the end of the log
		}
		s.Batches++
		if f.Kind == segment.Legacy {
			s.Records++
		} else {
			s.Records += int64(max(f.Batch.RecordCount, 0))
		}
		switch {
		case errors.Is(f.Damage, batch.ErrCRC):
			s.BadCRC++
		default:
			s.Verified += f.Len
		}
		if f.Damage != nil {
			l.d.a.Fail(exit.Findings)
			if !errors.Is(f.Damage, batch.ErrCRC) {
				s.Flawed++
			}
		}
	case segment.Junk:
		s.Other += f.Len
		if errors.Is(f.Damage, segment.ErrBudget) {
			l.d.a.Fail(exit.Incomplete)
		}
		l.d.a.Fail(exit.Findings)
	default: // zeros and a torn batch at the end are what a kill leaves behind
		s.Other += f.Len
	}
}
