package dump

import (
	"context"
	"io"
	"math"

	"kafsck/internal/base/exit"
	"kafsck/internal/files/rofs"
	"kafsck/query"
	"kafsck/report"
	"kafsck/segment"
)

// indexDump is the state of one index file or snapshot.
type indexDump struct {
	d    *Dumper
	t    *target
	file rofs.File
	size int64
	base int64  // base offset in the name; 0 without one
	head func() // announces the file

	zeros, zerosAt int64 // count and first number of the pending zero-filled entries
}

// index decodes an index file or a snapshot.
func (d *Dumper) index(ctx context.Context, t *target, f rofs.File, size int64) error {
	if !d.opt.hasValues(t.kind) {
		d.out.Note("%s: no entry of a .%s can match %s", t.shown, t.kind, d.opt.ranges())
		return nil
	}
	x := &indexDump{d: d, t: t, file: f, size: size, base: max(t.base, 0)}
	switch t.kind {
	case kindIndex:
		return x.offsets(ctx)
	case kindTimeIndex:
		return x.times(ctx)
	case kindTxnIndex:
		return x.aborted(ctx)
	}
	return x.snapshot(ctx)
}

// announce prints the file's heading. With a filter it waits for the first match, so that a file without one
// is not named.
func (x *indexDump) announce(head func()) {
	x.head = func() {
		x.d.printHeading(x.t, x.size)
		if x.t.base < 0 && x.t.kind != kindSnapshot && x.t.kind != kindTxnIndex {
			x.d.out.Note("  the file's name has no base offset: offsets count from 0")
		}
		head()
	}
	if !x.d.opt.partial() {
		x.begin()
	}
}

// announceIfMatched prints the heading if --where matches the file itself.
func (x *indexDump) announceIfMatched(line query.Line) {
	if x.d.where != nil && !x.d.opt.ranged() && x.d.where.match(line) {
		x.begin()
	}
}

func (x *indexDump) begin() {
	if x.head != nil {
		x.head()
		x.head = nil
	}
}

// beginEntry counts an entry that is about to be printed.
func (x *indexDump) beginEntry() {
	x.begin()
	x.d.sum.Entries++
}

// addZero counts a zero-filled entry.
func (x *indexDump) addZero(number int64) {
	if x.zeros == 0 {
		x.zerosAt = number
	}
	x.zeros++
}

// endZeros prints the pending zero-filled entries as one line.
func (x *indexDump) endZeros(width int64) {
	if x.zeros > 0 && x.d.where.match(query.Line{Kind: query.ZeroEntries, Zeros: query.Zeros{Number: x.zerosAt, Count: x.zeros, Width: width}}) {
		x.begin()
		x.d.out.ZeroEntries(x.zerosAt, x.zeros, width)
	}
	x.zeros = 0
}

// failIf sets exit bit 1 for damage, and makes sure that the file is named.
func (x *indexDump) failIf(is bool) {
	if is {
		x.begin()
		x.d.a.Fail(exit.Findings)
	}
}

// announceShape announces an index file.
func (x *indexDump) announceShape(of func(io.ReaderAt, int64) (segment.IndexShape, error)) error {
	s, err := of(x.file, x.size)
	if err != nil {
		x.d.printHeading(x.t, x.size)
		return err
	}
	x.announce(func() { x.d.out.Index(&report.DumpIndex{Kind: string(x.t.kind), IndexShape: s}) })
	x.announceIfMatched(query.Line{Kind: query.IndexFile, IndexKind: string(x.t.kind), Index: s})
	x.failIf(s.Remainder > 0)
	return nil
}

func (x *indexDump) offsets(ctx context.Context) error {
	if err := x.announceShape(segment.ShapeOfIndex); err != nil {
		return err
	}
	opt := x.d.opt
	before := segment.OffsetEntry{Offset: math.MinInt64, Position: math.MinInt64}
	for e, err := range segment.ScanIndex(x.file, x.size, x.base) {
		if err != nil || e.Number&1023 == 0 && x.d.stopped(ctx) {
			return err
		}
		zero := e.Relative == 0 && e.RawPosition == 0 && e.Number > 0 // the first may be one
		flaw := report.EntryFlaw{OutOfOrder: e.Offset <= before.Offset || e.Position <= before.Position}
		if !zero {
			x.endZeros(segment.IndexEntrySize)
			before = e
		}
		switch {
		case e.Relative < 0:
			flaw.Damage = "the relative offset is below 0"
		case e.RawPosition < 0:
			flaw.Damage = "the position is below 0"
		}
		switch {
		case !opt.Offsets.Contains(e.Offset) || !opt.Positions.Contains(e.Position):
		case zero:
			x.addZero(e.Number)
		case !x.d.where.match(query.Line{Kind: query.IndexEntry, Offset: &e, OutOfOrder: flaw.OutOfOrder, Damage: flaw.Damage}):
		default:
			x.beginEntry()
			x.failIf(flaw.Damage != "")
			x.d.out.IndexEntry(&e, flaw)
		}
	}
	return nil
}

func (x *indexDump) times(ctx context.Context) error {
	if err := x.announceShape(segment.ShapeOfTimeIndex); err != nil {
		return err
	}
	opt := x.d.opt
	before := segment.TimeEntry{Timestamp: math.MinInt64, Offset: math.MinInt64}
	for e, err := range segment.ScanTimeIndex(x.file, x.size, x.base) {
		if err != nil || e.Number&1023 == 0 && x.d.stopped(ctx) {
			return err
		}
		zero := e.Relative == 0 && e.Timestamp == 0 && e.Number > 0
		flaw := report.EntryFlaw{OutOfOrder: e.Timestamp <= before.Timestamp || e.Offset < before.Offset}
		if !zero {
			x.endZeros(segment.TimeEntrySize)
			before = e
		}
		switch {
		case e.Relative < 0:
			flaw.Damage = "the relative offset is below 0"
		case e.Timestamp < 0:
			flaw.Damage = "the timestamp is below 0"
		}
		switch {
		case !opt.Offsets.Contains(e.Offset) || !opt.Times.Contains(e.Timestamp):
		case zero:
			x.addZero(e.Number)
		case !x.d.where.match(query.Line{Kind: query.TimeEntry, Time: &e, OutOfOrder: flaw.OutOfOrder, Damage: flaw.Damage}):
		default:
			x.beginEntry()
			x.failIf(flaw.Damage != "")
			x.d.out.TimeEntry(&e, flaw)
		}
	}
	return nil
}

func (x *indexDump) aborted(ctx context.Context) error {
	shape := segment.IndexShape{Entries: x.size / segment.TxnEntrySize, Remainder: x.size % segment.TxnEntrySize}
	x.announce(func() { x.d.out.Index(&report.DumpIndex{Kind: string(kindTxnIndex), IndexShape: shape}) })
	x.announceIfMatched(query.Line{Kind: query.IndexFile, IndexKind: string(kindTxnIndex), Index: shape})
	x.failIf(shape.Remainder > 0)
	opt := x.d.opt
	for e, err := range segment.ScanTxnIndex(x.file, x.size) {
		if err != nil || e.Number&1023 == 0 && x.d.stopped(ctx) {
			return err
		}
		// A refused entry is shown whatever was asked for: nothing behind it can be.
		if e.Refused() || opt.Offsets.meets(e.FirstOffset, e.LastOffset) && x.d.where.match(query.Line{Kind: query.AbortedTxn, Aborted: &e}) {
			x.beginEntry()
			x.failIf(e.Refused())
			x.d.out.AbortedTxn(&e)
		}
	}
	return nil
}

func (x *indexDump) snapshot(ctx context.Context) error {
	s, err := segment.ReadSnapshot(x.file, x.size)
	if err != nil {
		x.d.printHeading(x.t, x.size)
		return err
	}
	x.announce(func() { x.d.out.Snapshot(&report.DumpSnapshot{ProducerSnapshot: s, Offset: x.t.base}) })
	x.announceIfMatched(query.Line{Kind: query.Snapshot, Snapshot: s, SnapshotAt: x.t.base})
	switch {
	case s.Problem == nil:
	case s.Problem.Limit():
		x.begin()
		x.d.a.Fail(exit.Incomplete)
	default:
		x.failIf(true)
	}
	opt := x.d.opt
	for i := range s.Producers {
		if x.d.stopped(ctx) {
			return nil
		}
		e := &s.Producers[i]
		in := !opt.Offsets.Given || e.HasBatch() && opt.Offsets.meets(e.FirstOffset(), e.LastOffset) ||
			e.CurrentTxnFirstOffset >= 0 && opt.Offsets.meets(e.CurrentTxnFirstOffset, max(e.LastOffset, e.CurrentTxnFirstOffset))
		if in && opt.Times.Contains(e.Timestamp) && x.d.where.match(query.Line{Kind: query.Producer, Producer: e, Number: int64(i)}) {
			x.beginEntry()
			x.d.out.Producer(i, e)
		}
	}
	return nil
}
