package stored

import (
	"cmp"
	"context"
	"encoding/binary"
	"io"
	"slices"
	"sync"

	"kafsck/batch"
	"kafsck/logdir"
	"kafsck/segment"
)

// pageSize is the size of a read. With Kafka's defaults, one page of a .log has about one index entry.
const pageSize = 4096

var pages = sync.Pool{New: func() any { return new([pageSize]byte) }}

// readDate finds the timestamp from which a broker measures the age of segment i.
func (l *Log) readDate(ctx context.Context, i int, rebuilt bool) error {
	s, files, active := &l.Segments[i], l.Files[i], i == len(l.Files)-1
	if err := ctx.Err(); err != nil {
		return err
	}
	last, unused, err := lastEntry(files.TimeIndex, segment.TimeEntrySize, nil)
	if err != nil {
		return err
	}
	l.Preallocated += unused
	if last != nil {
		s.MaxTimestamp = int64(binary.BigEndian.Uint64(last))
	}
	switch {
	case last != nil && unused == 0 && !(rebuilt && active):
		return nil // closing the segment put its largest timestamp into the time index
	case !rebuilt:
		if unused > 0 && !l.dir.LogDir.Live {
			s.MaxTimestamp = 0 // a broker that opens the file takes the zeros for entries (KAFKA-10207)
		}
		return nil
	}
	t, err := l.readTail(ctx, files, last == nil)
	if err != nil {
		return err
	}
	s.MaxTimestamp = max(s.MaxTimestamp, t.maxTimestamp)
	l.Preallocated += t.unusedIndex
	if active {
		s.Size, l.LogEnd, l.endKnown = t.size, t.end, true
	}
	return nil
}

// lastEntry returns the last entry of an index that is not all zeros and for which accept, unless
// it is nil, returns true. unused is the number of bytes after that entry. It searches the file, to
// avoid reading all 10 MiB of a preallocated index.
func lastEntry(file *logdir.File, width int64, accept func(entry []byte) bool) (entry []byte, unused int64, err error) {
	if file == nil || file.Size < width {
		return nil, 0, nil
	}
	f, err := file.Open()
	if err != nil {
		return nil, 0, failed(file, err)
	}
	defer f.Close()
	page := pages.Get().(*[pageSize]byte)
	defer pages.Put(page)
	used := func(e []byte) bool {
		return slices.ContainsFunc(e, func(b byte) bool { return b != 0 }) && (accept == nil || accept(e))
	}
	// Entries below low are used, those from high on are not. The end of the file is tried first, and
	// then its start, because most indexes are either trimmed or almost empty.
	const lastEntries = 16
	count, perPage := file.Size/width, pageSize/width
	low, high := int64(0), count
	for from, first := max(count-lastEntries, 0), true; low < high; first = false {
		to := min(from+perPage, high)
		b := page[:(to-from)*width]
		// A running broker trims an index when it rolls the segment.
		n, err := f.ReadAt(b, from*width)
		if err != nil && err != io.EOF {
			return nil, 0, failed(file, err)
		}
		clear(b[n:])
		end := to
		for end > from && !used(b[(end-1-from)*width:][:width]) {
			end--
		}
		if end > from {
			low, entry = end, append(entry[:0], b[(end-1-from)*width:][:width]...)
		}
		if end < to {
			high = end
		}
		if from = low; !first {
			from = max(low, low+(high-low-perPage)/2)
		}
	}
	return entry, (count - low) * width, nil
}

// tail holds what the batches at the end of a segment show.
type tail struct {
	end, maxTimestamp int64
	size              int64 // the position after the last batch
	unusedIndex       int64 // unused bytes at the end of the offset index
}

// readTail reads the batch headers from the last entry of the offset index on, or every header if
// all is true. The time index covers the earlier batches, because Kafka appends to both indexes at
// once. Where the indexes are lost, it begins after the bytes that a quick read has skipped.
func (l *Log) readTail(ctx context.Context, s *logdir.Segment, all bool) (t tail, err error) {
	position := func(entry []byte) int64 { return int64(binary.BigEndian.Uint32(entry[4:])) }
	last, unused, err := lastEntry(s.Index, segment.IndexEntrySize, func(e []byte) bool { return position(e) < s.Log.Size })
	if err != nil {
		return t, err
	}
	t = tail{end: s.BaseOffset, maxTimestamp: -1, unusedIndex: unused}
	add := func(h *header) bool {
		t.end, t.maxTimestamp, t.size = h.end, max(t.maxTimestamp, h.maxTimestamp), h.next
		return true
	}
	if last != nil && !all {
		if err := walk(ctx, s.Log, position(last), add); err != nil || t.size > 0 {
			return t, err
		}
	}
	var from int64
	for _, u := range l.unread {
		if u.File == s.Log.Name && u.End() < s.Log.Size {
			from = u.End()
		}
	}
	err = walk(ctx, s.Log, from, add)
	return t, err
}

// header is what this package needs of a batch, or of a message of an old format.
type header struct {
	end          int64 // the offset after it
	next         int64 // the position after it
	maxTimestamp int64
	producer     int64
	control      bool
}

func parseHeader(b []byte, position int64) (header, bool) {
	if h, err := batch.ParseHeader(b); err == nil {
		return header{h.NextOffset(), position + h.Size(), h.MaxTimestamp, h.ProducerID, h.Attributes.Control()}, true
	}
	h, err := batch.ParseLegacyHeader(b)
	return header{h.Offset + 1, position + h.TotalSize(), h.Timestamp, -1, false}, err == nil
}

// walk calls each for every batch from a position on, until each returns false or no complete batch
// follows.
func walk(ctx context.Context, log *logdir.File, position int64, each func(*header) bool) error {
	if position >= log.Size {
		return nil
	}
	f, err := log.Open()
	if err != nil {
		return failed(log, err)
	}
	defer f.Close()
	page := pages.Get().(*[pageSize]byte)
	defer pages.Put(page)
	var b []byte // the bytes at position, as far as they have been read
	var h header
	length := int64(batch.HeaderSize) // many callers want only the first header
	for ok := true; position < log.Size; {
		if int64(len(b)) < min(batch.HeaderSize, log.Size-position) {
			n, err := f.ReadAt(page[:min(length, log.Size-position)], position)
			if err == io.EOF {
				err = nil
			}
			if err = cmp.Or(ctx.Err(), err); err != nil {
				return failed(log, err)
			}
			b, length = page[:n], pageSize
		}
		if h, ok = parseHeader(b, position); !ok || h.next <= position || h.next > log.Size || !each(&h) {
			break
		}
		b, position = b[min(int64(len(b)), h.next-position):], h.next
	}
	return nil
}

// UnusedIndexBytes returns the size of the zeros at the ends of a segment's index files.
func UnusedIndexBytes(s *logdir.Segment) (int64, error) {
	_, offsets, err := lastEntry(s.Index, segment.IndexEntrySize, nil)
	if err != nil {
		return 0, err
	}
	_, times, err := lastEntry(s.TimeIndex, segment.TimeEntrySize, nil)
	return offsets + times, err
}
