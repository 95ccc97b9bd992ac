package logseek

import (
	"context"
	"io"
	"iter"

	"kafsck/logdir"
	"kafsck/segment"
)

// index gives random access to the entries of a .index or a .timeindex.
type index struct {
	*File
	segment.IndexShape
}

func openIndex(ctx context.Context, file *logdir.File, open func(context.Context, *logdir.File) (*File, error)) (index, error) {
	f, err := open(ctx, file)
	if err != nil {
		return index{}, err
	}
	shapeOf := segment.ShapeOfIndex
	if file.Kind == logdir.KindTimeIndex {
		shapeOf = segment.ShapeOfTimeIndex
	}
	shape, err := shapeOf(f, f.Size)
	if err != nil {
		f.Close()
	}
	return index{f, shape}, f.Wrap(err)
}

func (x index) offsetEntry(i, base int64) (segment.OffsetEntry, error) {
	const size = segment.IndexEntrySize
	for e, err := range segment.ScanIndex(io.NewSectionReader(x, i*size, size), size, base) {
		return e, x.Wrap(err)
	}
	return segment.OffsetEntry{Offset: base}, nil // an entry of zero bytes
}

func (x index) timeEntry(i, base int64) (segment.TimeEntry, error) {
	const size = segment.TimeEntrySize
	for e, err := range segment.ScanTimeIndex(io.NewSectionReader(x, i*size, size), size, base) {
		return e, x.Wrap(err)
	}
	return segment.TimeEntry{Offset: base}, nil
}

// IndexShape counts the used and the preallocated entries of a .index or a .timeindex.
func IndexShape(ctx context.Context, file *logdir.File) (segment.IndexShape, error) {
	x, err := openIndex(ctx, file, open)
	if err == nil {
		x.Close()
	}
	return x.IndexShape, err
}

// IndexEntries yields the entries of the .index of the segment at base. An error comes last.
func IndexEntries(ctx context.Context, file *logdir.File, base int64) iter.Seq2[segment.OffsetEntry, error] {
	return func(yield func(segment.OffsetEntry, error) bool) {
		f, err := open(ctx, file)
		if err != nil {
			yield(segment.OffsetEntry{}, err)
			return
		}
		defer f.Close()
		segment.ScanIndex(f, f.Size, base)(func(e segment.OffsetEntry, err error) bool { return yield(e, f.Wrap(err)) })
	}
}

// LastIndexed returns the position in the last entry of a segment's .index, or 0 if there is no
// entry or it points outside the .log.
func LastIndexed(ctx context.Context, s *logdir.Segment) (int64, error) {
	if s.Index == nil || s.Index.Size < segment.IndexEntrySize {
		return 0, nil
	}
	x, err := openIndex(ctx, s.Index, open)
	if err != nil {
		return 0, err
	}
	defer x.Close()
	if x.Entries == 0 {
		return 0, nil
	}
	e, err := x.offsetEntry(x.Entries-1, s.BaseOffset)
	if e.Position < 0 || e.Position >= s.Log.Size {
		return 0, err
	}
	return e.Position, err
}

// searchIndex returns the last entry for which before is true. If the index is out of order, it may
// return any such entry. It returns fallback if there is none, or if the index is missing or
// unreadable.
func searchIndex[E any](ctx context.Context, file *logdir.File, base int64, entry func(index, int64, int64) (E, error), before func(E) bool, fallback E) E {
	if file == nil {
		return fallback
	}
	x, err := openIndex(ctx, file, Open)
	if err != nil {
		return fallback
	}
	defer x.Close()
	found := fallback
	// Try the last entry first, because many searches end there.
	for lo, i, hi := int64(-1), x.Entries-1, x.Entries; i > lo; i = lo + (hi-lo)/2 {
		switch e, err := entry(x, i, base); {
		case err != nil:
			return fallback
		case before(e):
			lo, found = i, e
		default:
			hi = i
		}
	}
	return found
}

// positionForOffset returns where the index says to start reading for an offset.
func positionForOffset(ctx context.Context, s *logdir.Segment, offset int64) int64 {
	before := func(e segment.OffsetEntry) bool { return e.Offset <= offset }
	return max(searchIndex(ctx, s.Index, s.BaseOffset, index.offsetEntry, before, segment.OffsetEntry{}).Position, 0)
}

// positionBelow returns the last indexed position at or below pos.
func positionBelow(ctx context.Context, s *logdir.Segment, pos int64) int64 {
	before := func(e segment.OffsetEntry) bool { return e.Position <= pos }
	return max(searchIndex(ctx, s.Index, s.BaseOffset, index.offsetEntry, before, segment.OffsetEntry{}).Position, 0)
}

// timeEntryUpTo returns the last .timeindex entry with a timestamp at or below ms. If there is
// none, it returns the segment's base offset with the timestamp -1.
func timeEntryUpTo(ctx context.Context, s *logdir.Segment, ms int64) segment.TimeEntry {
	before := func(e segment.TimeEntry) bool { return e.Timestamp <= ms }
	return searchIndex(ctx, s.TimeIndex, s.BaseOffset, index.timeEntry, before, segment.TimeEntry{Offset: s.BaseOffset, Timestamp: -1})
}
