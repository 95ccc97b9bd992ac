package dumpcompat

import (
	"context"
	"errors"
	"io"

	"kafsck/batch"
	"kafsck/segment"
	"kafsck/segment/framing"
)

// timeIndexDump is the state of a .timeindex.
type timeIndexDump struct {
	*indexDump
	lookup       offsetLookup
	decompressor *batch.Decompressor
	previous     int64        // timestamp of the previous entry; -1 if there is none
	cursor       searchCursor // where the previous entry's batch was found
	broken       *exception   // set if Kafka would throw before the end of the log
	reported     bool

	order, missing pairList
}

// timeIndex prints a .timeindex.
func (d *dumper) timeIndex(ctx context.Context) {
	x := d.openIndex()
	if x == nil {
		return
	}
	defer x.close()
	t := &timeIndexDump{indexDump: x, previous: -1, decompressor: batch.NewDecompressor(batch.DefaultLimit)}
	if x.log != nil {
		beside := d.beside(".index")
		f, size, err := d.open(beside)
		if err != nil {
			d.reportException("the offset index beside it is needed: %s: %s", beside, segment.PlainCause(err))
			x.log.Close()
			x.log = nil
		} else {
			defer f.Close()
			t.lookup = offsetLookup{r: f, entries: size / segment.IndexEntrySize, base: x.base}
		}
	}
	if d.k.SanityOnly {
		t.sanityCheck()
		return
	}
	t.entries(ctx)
	d.timeMismatches.add(absolute(d.path), &t.pairs, falseAlarmReason)
	d.timeOrder.add(absolute(d.path), &t.order, falseAlarmReason)
	d.notFound.add(absolute(d.path), &t.missing, falseAlarmReason)
}

// sanityCheck runs the check that a broker makes on startup (TimeIndex.sanityCheck).
func (t *timeIndexDump) sanityCheck() {
	var first, last segment.TimeEntry
	if t.size >= segment.TimeEntrySize {
		for _, at := range []struct {
			r  io.ReaderAt
			to *segment.TimeEntry
		}{{t.f, &first}, {tail(t.f, t.size, segment.TimeEntrySize), &last}} {
			for e, err := range timeEntries(at.r, segment.TimeEntrySize, t.base) {
				if err != nil {
					t.reportUnread(err)
					return
				}
				*at.to = e
			}
		}
		if last.Timestamp < first.Timestamp {
			t.reportException("the last timestamp %d is below the first %d", last.Timestamp, first.Timestamp)
			if last.Timestamp == 0 && last.Relative == 0 {
				t.warnOfFile("a false report: the file was preallocated, its unused rest is zeros")
			}
			return
		}
		if last.Offset < t.base {
			t.reportException("the last offset %d is below the base offset %d", last.Offset, t.base)
			return
		}
	}
	t.Line(t.path, " passed sanity check.")
}

// tail returns a reader for the last entry of an index whose entries are width bytes long.
func tail(r io.ReaderAt, size, width int64) io.ReaderAt {
	return io.NewSectionReader(r, (size/width-1)*width, width)
}

func (t *timeIndexDump) entries(ctx context.Context) {
	for e, err := range timeEntries(t.f, t.size, t.base) {
		if err != nil {
			t.reportUnread(err)
			return
		}
		if e.Number&255 == 0 && t.stopped(ctx) || e.Relative == 0 && e.Number > 0 {
			return
		}
		if t.log != nil {
			if e.Number == 0 {
				t.findException()
			}
			if err := t.checkTime(&e); err != nil {
				t.reportEntryError("entry with offset "+number(e.Offset), err)
			}
		}
		if !t.k.VerifyOnly {
			t.Line("timestamp: ", number(e.Timestamp), " offset: ", number(e.Offset))
		}
		t.previous = e.Timestamp
	}
}

// findException finds out whether Kafka would throw while it reads the log to its end.
// kafka-dump-log reads that far for every entry.
func (t *timeIndexDump) findException() {
	c := newBatchReader(t.log, t.logSize)
	var b rawBatch
	var err error
	for err == nil {
		err = c.next(&b, false)
	}
	t.broken, _ = errors.AsType[*exception](err)
}

// searchCursor remembers the batch that the last search found, and whether the offsets ascended up
// to that batch.
type searchCursor struct {
	pos     int64
	wanted  int64
	ordered bool
}

// checkTime compares an entry with the batch that it names.
func (t *timeIndexDump) checkTime(e *segment.TimeEntry) error {
	position, err := t.lookup.position(e.Offset)
	if err != nil {
		return err
	}
	if position < 0 || position > t.logSize {
		return &exception{position, "the log has " + number(t.logSize) + " bytes"}
	}
	if t.broken != nil && position <= t.broken.pos && !t.reported {
		t.reported = true
		t.reportException("log: %s", t.broken)
	}
	found, last, err := t.find(position, e.Offset)
	switch {
	case err != nil:
		return err
	case found == nil:
		t.missing.add(e.Offset, -1, t.classify(e, false))
		return nil
	case last != e.Offset:
		t.missing.add(e.Offset, last, t.classify(e, false))
		return nil
	}
	largest, err := t.largest(found)
	if err != nil {
		return err
	}
	if largest != e.Timestamp {
		t.pairs.add(e.Timestamp, largest, t.classify(e, true))
	}
	if t.previous >= e.Timestamp {
		t.order.add(e.Timestamp, t.previous, entryReal)
	}
	return nil
}

// find returns the first batch from position on that reaches offset, nil if none does.
func (t *timeIndexDump) find(position, offset int64) (*rawBatch, int64, error) {
	c := t.chain
	c.pos, c.end = position, t.logSize
	// Entries and batches usually ascend, and then the search can continue where the last one
	// ended.
	if t.cursor.ordered && t.cursor.pos > position && offset >= t.cursor.wanted {
		c.pos = t.cursor.pos
	}
	var b rawBatch
	before := int64(-1)
	ordered := true
	for {
		err := c.next(&b, false)
		if _, threw := errors.AsType[*exception](err); threw || err == framing.ErrEnd {
			return nil, 0, nil // an exception has been reported already
		}
		if err != nil {
			return nil, 0, err
		}
		last, err := b.lastOffset()
		if err != nil {
			return nil, 0, err
		}
		ordered = ordered && last > before
		before = last
		if last >= offset {
			t.cursor = searchCursor{b.Pos, offset, ordered}
			return &b, last, nil
		}
	}
}

// largest is the largest timestamp of the records in a batch.
func (t *timeIndexDump) largest(b *rawBatch) (int64, error) {
	c := t.chain
	c.pos = b.Pos
	largest := int64(-1)
	if err := c.next(b, true); err != nil {
		return 0, err
	}
	if b.raw == nil {
		return 0, &segment.ReadError{Op: "read", Pos: b.Pos, Err: batch.ErrTooLarge}
	}
	threw := func(err error) error { return &exception{b.Pos, err.Error()} }
	if b.Legacy() {
		for r, err := range batch.LegacyRecords(b.raw, t.decompressor) {
			if errors.Is(err, batch.ErrTorn) {
				break
			}
			if err != nil {
				return 0, threw(err)
			}
			largest = max(largest, r.Timestamp)
		}
		return largest, nil
	}
	h, _ := batch.ParseHeader(b.head)
	v := batch.View{Header: h, Raw: b.raw}
	if b.Size < batch.HeaderSize {
		return 0, threw(errors.New("it is shorter than its header"))
	}
	if h.RecordCount == 0 {
		return largest, nil
	}
	for r, err := range v.Records(t.decompressor) {
		if err != nil {
			return 0, threw(err)
		}
		largest = max(largest, r.Timestamp)
	}
	return largest, nil
}

// classify returns why a reported entry is harmless, or entryReal. It is harmless if no record up to its
// offset has a later time. The log is walked once for all entries.
func (t *timeIndexDump) classify(e *segment.TimeEntry, found bool) byte {
	if e.Number == 0 && e.Relative == 0 && e.Timestamp == 0 {
		return entryUnused
	}
	w := &t.walk
	if e.Offset <= w.last {
		return entryReal // the entry's offset goes backwards
	}
	for w.peek() && w.nextAt < e.Offset {
		w.step()
	}
	if !w.peek() || e.Timestamp < w.times {
		return entryReal
	}
	here := w.next.maxTimestamp()
	switch {
	case found && e.Timestamp == max(w.times, here):
		return entryEarlier
	case found:
	case w.next.Legacy() || w.next.Offset <= e.Offset:
		if e.Timestamp <= here {
			return entryInside
		}
	default:
		return entryCleaned
	}
	return entryReal
}

// offsetLookup repeats Kafka's search of an .index, including its wrong results on trailing zeros
// (AbstractIndex.indexSlotRangeFor).
type offsetLookup struct {
	r       io.ReaderAt
	entries int64
	base    int64
	block   [4096]byte
	at, n   int64
}

// warmEntries is the number of entries at the end of an index that Kafka searches first.
const warmEntries = 8192 / segment.IndexEntrySize

func (l *offsetLookup) entry(i int64) (offset, position int64, err error) {
	at := i * segment.IndexEntrySize
	if at < l.at || at+segment.IndexEntrySize > l.at+l.n {
		l.at = at &^ 4095
		l.n = min(int64(len(l.block)), l.entries*segment.IndexEntrySize-l.at)
		if n, err := l.r.ReadAt(l.block[:l.n], l.at); int64(n) < l.n {
			l.n = 0
			return 0, 0, &segment.ReadError{Op: "read", Pos: l.at, Err: err}
		}
	}
	b := l.block[at-l.at:]
	return l.base + int64(int32At(b, 0)), int64(int32At(b, 4)), nil
}

func (l *offsetLookup) position(offset int64) (int64, error) {
	if l.entries == 0 {
		return 0, nil
	}
	hot := max(0, l.entries-1-warmEntries)
	o, _, err := l.entry(hot)
	if err != nil {
		return 0, err
	}
	lo, hi := hot, l.entries-1
	if o >= offset {
		first, _, err := l.entry(0)
		if err != nil || first > offset {
			return 0, err
		}
		lo, hi = 0, hot
	}
	for lo < hi {
		mid := (lo + hi + 1) / 2
		o, p, err := l.entry(mid)
		switch {
		case err != nil:
			return 0, err
		case o > offset:
			hi = mid - 1
		case o < offset:
			lo = mid
		default:
			return p, nil
		}
	}
	_, p, err := l.entry(lo)
	return p, err
}
