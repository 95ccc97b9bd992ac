package dumpcompat

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"iter"
	"math"
	"path/filepath"
	"strings"

	"kafsck/internal/rofs"
	"kafsck/segment"
	"kafsck/segment/framing"
)

// indexDump is the state of an .index or .timeindex that is checked against its log.
type indexDump struct {
	*dumper
	base int64

	f       rofs.File // the index file
	size    int64
	log     rofs.File // nil if the .log could not be opened; entries are then printed unchecked
	logSize int64

	chain *batchReader // reads single batches of the .log at any position
	walk  logWalk      // reads the .log once from its beginning
	pairs pairList
}

// openIndex opens an index and its log. It returns nil if the index cannot be read.
func (d *dumper) openIndex() *indexDump {
	base, err := baseOffset(d.name)
	if err != nil {
		d.reportException("%s", err)
	}
	x := &indexDump{dumper: d, base: base}
	beside := d.beside(".log")
	if x.log, x.logSize, err = d.open(beside); err != nil {
		d.reportException("the log beside it is needed: %s: %s", beside, segment.PlainCause(err))
	} else if x.logSize > math.MaxInt32 {
		d.reportException("%s has %d bytes, more than the %d of the largest segment", beside, x.logSize, math.MaxInt32)
	}
	if x.f, x.size, err = d.open(d.path); err != nil {
		if errors.Is(err, fs.ErrNotExist) && x.log != nil { // Kafka would create an empty file and then throw
			d.reportException("there is no such file")
		} else {
			d.reportUnread(err)
		}
		x.close()
		return nil
	}
	if x.log != nil {
		x.chain = newBatchReader(x.log, x.logSize)
		x.walk = logWalk{chain: newBatchReader(x.log, x.logSize), last: -1, times: -1}
	}
	return x
}

// beside returns the path of the file of the current segment that has another extension.
func (d *dumper) beside(extension string) string {
	first, _, _ := strings.Cut(d.name, ".")
	return filepath.Join(filepath.Dir(d.path), first+extension)
}

func (x *indexDump) close() {
	for _, f := range []rofs.File{x.f, x.log} {
		if f != nil {
			f.Close()
		}
	}
}

// index prints an .index.
func (d *dumper) index(ctx context.Context) {
	x := d.openIndex()
	if x == nil {
		return
	}
	defer x.close()
	if x.size < segment.IndexEntrySize {
		d.Line(d.path, " is empty.")
		return
	}
	if d.k.SanityOnly {
		x.sanityCheck()
		return
	}
	before := segment.OffsetEntry{Offset: math.MinInt64, Position: math.MinInt64}
	for e, err := range offsetEntries(x.f, x.size, x.base) {
		if err != nil {
			d.reportUnread(err)
			break
		}
		if e.Number&1023 == 0 && d.stopped(ctx) || e.Relative == 0 && e.Number > 0 {
			break
		}
		if x.log != nil {
			x.check(&e, &before)
		}
		if before = e; !d.k.VerifyOnly {
			d.Line("offset: ", number(e.Offset), " position: ", number(e.Position))
		}
	}
	d.mismatches.add(absolute(d.path), &x.pairs, falseAlarmReason)
}

// sanityCheck runs the check that a broker makes on startup (OffsetIndex.sanityCheck).
func (x *indexDump) sanityCheck() {
	var last segment.OffsetEntry
	for e, err := range offsetEntries(tail(x.f, x.size, segment.IndexEntrySize), segment.IndexEntrySize, x.base) {
		if err != nil {
			x.reportUnread(err)
			return
		}
		last = e
	}
	if last.Offset < x.base {
		x.reportException("the last offset %d is below the base offset %d", last.Offset, x.base)
		return
	}
	x.Line(x.path, " passed sanity check.")
}

// These are the reasons why kafka-dump-log reports an index entry. All but entryReal are false
// alarms: lookups with such an entry work.
const (
	entryReal    = iota // the entry is wrong, or no harmless explanation is known
	entryUnused         // a preallocated index without entries
	entryAppend         // the entry covers several batches that were appended at once
	entryFirst          // the entry has a first offset, as written up to Kafka 1.1
	entryInside         // a time index entry names a record inside a batch, not its last one
	entryCleaned        // a time index entry names a record that compaction removed
	entryEarlier        // a time index entry has the timestamp of an earlier batch
)

func falseAlarmReason(why byte) string {
	switch why {
	case entryUnused:
		return "the file was preallocated, and no entry is in it yet"
	case entryAppend:
		return "an append of several batches, such as a follower's, has its last offset in the entry and the position of its first batch; lookups by it are right"
	case entryFirst:
		return "brokers up to 1.1 put the first offset of what they appended into the entry; lookups by it are right"
	case entryInside:
		return "some older brokers put the offset of the record into the entry, not the last one of its batch; lookups by it are right"
	case entryCleaned:
		return "the batch was removed when the log was compacted; lookups by the entry are right"
	case entryEarlier:
		return "the time is the largest in the log up to here, the record that had it is in an earlier batch or was removed when the log was compacted"
	}
	return ""
}

// check compares an entry with the last offset of the batch it points to, as Kafka does, and determines
// whether a mismatch is harmless.
func (x *indexDump) check(e, before *segment.OffsetEntry) {
	last, err := x.lastOffsetAt(e.Position)
	if err != nil {
		x.reportEntryError("entry with offset "+number(e.Offset), err)
		return
	}
	if last == e.Offset {
		return
	}
	why := entryReal
	switch {
	case e.Relative == 0 && e.RawPosition == 0:
		why = entryUnused
	case e.Offset <= before.Offset || e.Position <= before.Position:
	case x.walk.to(e.Position) && x.walk.last < e.Offset && x.walk.reaches(e.Offset):
		if why = entryFirst; e.Offset > last {
			why = entryAppend
		}
	}
	x.pairs.add(e.Offset, last, byte(why))
}

// lastOffsetAt returns the last offset of the batch at a position.
func (x *indexDump) lastOffsetAt(position int64) (int64, error) {
	if position < 0 || position > x.logSize {
		return 0, &exception{position, "the log has " + number(x.logSize) + " bytes"}
	}
	x.chain.pos, x.chain.end = position, min(position+int64(x.k.MaxMessageSize), x.logSize)
	var b rawBatch
	if err := x.chain.next(&b, false); err == framing.ErrEnd {
		return 0, &exception{position, "there is no batch of the log, or it is larger than --max-message-size"}
	} else if err != nil {
		return 0, err
	}
	return b.lastOffset()
}

func (d *dumper) reportEntryError(what string, err error) {
	if t, ok := errors.AsType[*exception](err); ok {
		d.reportException("%s: %s", what, t)
		return
	}
	d.reportUnread(err)
}

// logWalk reads the batch headers of a log once, from start to end. Callers must ask for positions
// in ascending order.
type logWalk struct {
	chain *batchReader
	last  int64 // the largest last offset of the batches before chain.pos; -1 if none
	times int64 // the largest timestamp of those batches; -1 if none
	err   error // the error that ended the walk

	peeked bool // next already holds the batch at chain.pos
	next   rawBatch
	nextAt int64 // the last offset of next

	far int64 // an offset that the log is known to reach
}

// peek reads the next batch without advancing.
func (w *logWalk) peek() bool {
	if w.peeked {
		return true
	}
	if w.err != nil {
		return false
	}
	at := w.chain.pos
	if w.err = w.chain.next(&w.next, false); w.err == nil {
		w.nextAt, w.err = w.next.lastOffset()
	}
	w.chain.pos = at
	w.peeked = w.err == nil
	return w.peeked
}

func (w *logWalk) step() {
	w.last, w.times = max(w.last, w.nextAt), max(w.times, w.next.maxTimestamp())
	w.chain.pos, w.peeked = w.next.End(), false
}

// to advances to a position and reports whether a batch begins there.
func (w *logWalk) to(position int64) bool {
	for w.chain.pos < position && w.peek() {
		w.step()
	}
	return w.chain.pos == position && w.peek()
}

// reaches reports whether the log has a batch with this last offset or a later one.
func (w *logWalk) reaches(offset int64) bool {
	if offset <= max(w.last, w.far) {
		return true
	}
	ahead := newBatchReader(w.chain.r, w.chain.size)
	ahead.pos = w.chain.pos
	var b rawBatch
	for ahead.next(&b, false) == nil {
		last, err := b.lastOffset()
		if err != nil {
			break
		}
		if w.far = max(w.far, last); last >= offset {
			return true
		}
	}
	return false
}

// indexEntries yields all entries of an index file. Like Kafka's tool, it does not skip the preallocated
// zeros.
func indexEntries[E any](r io.ReaderAt, size, width int64, decode func(nth int64, b []byte) E) iter.Seq2[E, error] {
	return func(yield func(E, error) bool) {
		var none E
		var nth int64
		buf := make([]byte, min(size/width, 8192)*width)
		for at := int64(0); at+width <= size; {
			b := buf[:min(int64(len(buf)), (size-at)/width*width)]
			if n, err := r.ReadAt(b, at); n < len(b) {
				if err == io.EOF {
					err = io.ErrUnexpectedEOF
				}
				yield(none, &segment.ReadError{Op: "read", Pos: at, Len: int64(len(b)), Err: err})
				return
			}
			at += int64(len(b))
			for ; len(b) > 0; b = b[width:] {
				if !yield(decode(nth, b), nil) {
					return
				}
				nth++
			}
		}
	}
}

func offsetEntries(r io.ReaderAt, size, base int64) iter.Seq2[segment.OffsetEntry, error] {
	return indexEntries(r, size, segment.IndexEntrySize, func(nth int64, b []byte) segment.OffsetEntry {
		relative, position := int32At(b, 0), int32At(b, 4)
		return segment.OffsetEntry{Number: nth, Relative: relative, RawPosition: position, Offset: base + int64(relative), Position: int64(position)}
	})
}

func timeEntries(r io.ReaderAt, size, base int64) iter.Seq2[segment.TimeEntry, error] {
	return indexEntries(r, size, segment.TimeEntrySize, func(nth int64, b []byte) segment.TimeEntry {
		relative := int32At(b, 8)
		return segment.TimeEntry{Number: nth, Timestamp: int64(binary.BigEndian.Uint64(b)), Relative: relative, Offset: base + int64(relative)}
	})
}

func int32At(b []byte, at int) int32 { return int32(binary.BigEndian.Uint32(b[at:])) }
