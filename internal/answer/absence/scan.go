package absence

import (
	"context"
	"errors"
	"iter"

	"kafsck/batch"
	"kafsck/internal/logs/logseek"
	"kafsck/internal/logs/records"
	"kafsck/replica"
	"kafsck/segment"
)

// content says what the files of a log have at some offsets.
type content uint8

const (
	nothing content = iota // no batch
	data
	marker
	emptied    // an intact batch has the offsets, but no records at them
	unreadable // damaged bytes are where the offsets would be
)

// run is the offsets [from, to), which have the same content.
type run struct {
	from, to int64
	content  content
}

// scanner divides a range of offsets into runs.
type scanner struct {
	next, to     int64 // the offsets that are left
	afterDamage  bool  // damaged bytes follow the last intact batch
	decompressor batch.Decompressor
	yield        func(run, error) bool
}

// scan yields runs that cover the offsets [from, to) of a log, in ascending order. A failed read is yielded last.
func scan(ctx context.Context, log *replica.Log, from, to int64) iter.Seq2[run, error] {
	return func(yield func(run, error) bool) {
		s := &scanner{next: from, to: to, yield: yield}
		seek := logseek.Log{Segments: log.Segments}
		for i := seek.SegmentOf(from); i < len(log.Segments) && log.Segments[i].BaseOffset < s.to; i++ {
			if !s.skipTo(log.Segments[i].BaseOffset) {
				return
			}
			seek.At = i
			if err := s.segment(ctx, seek); err != nil {
				yield(run{}, err)
				return
			}
		}
		s.skipTo(s.to)
	}
}

func (s *scanner) segment(ctx context.Context, seek logseek.Log) error {
	start, err := seek.StartFor(ctx, s.next)
	if err != nil {
		return err
	}
	s.afterDamage = false
	options := segment.ScanOptions{From: start, NextOffset: seek.Segments[seek.At].BaseOffset, BufferSize: 256 << 10}
	for f, err := range seek.File().Frames(options) {
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		if !s.frame(f) {
			break
		}
	}
	return nil
}

// frame takes the next frame, and reports whether more are needed.
func (s *scanner) frame(f *segment.Frame) bool {
	isBatch := f.Kind == segment.Batch || f.Kind == segment.Legacy
	if !isBatch || f.Damage != nil {
		// Zeros at the end of a segment are preallocated space.
		s.afterDamage = s.afterDamage || f.Kind != segment.Zeros
		return true
	}
	more := s.batch(f)
	s.afterDamage = false
	return more
}

func (s *scanner) batch(f *segment.Frame) bool {
	h := &f.Batch.Header
	last := f.Legacy.Offset
	if f.Kind == segment.Batch {
		last = h.LastOffset()
	}
	switch {
	case last < s.next:
		return true
	case f.Kind == segment.Legacy:
		return s.records(f, last, nothing)
	case !s.skipTo(h.BaseOffset):
		return false
	case h.Attributes.Control():
		return s.extend(last+1, marker)
	case int64(h.RecordCount) > last-h.BaseOffset:
		return s.extend(last+1, data)
	}
	return s.records(f, last, emptied)
}

// records decodes a batch whose header does not show which offsets it has. between is the content of the others.
func (s *scanner) records(f *segment.Frame, last int64, between content) bool {
	if between == nothing && s.afterDamage {
		between = unreadable
	}
	for r, err := range records.Of(f, &s.decompressor) {
		if err != nil {
			return s.extend(last+1, unreadable)
		}
		if !s.extend(r.Offset, between) || !s.extend(r.Offset+1, data) {
			return false
		}
	}
	return s.extend(last+1, between)
}

// skipTo passes over offsets that no intact batch has.
func (s *scanner) skipTo(offset int64) bool {
	if s.afterDamage {
		return s.extend(offset, unreadable)
	}
	return s.extend(offset, nothing)
}

// extend yields the offsets below end that are left, and reports whether more are wanted.
func (s *scanner) extend(end int64, c content) bool {
	if end = min(end, s.to); s.next < end {
		r := run{s.next, end, c}
		s.next = end
		if !s.yield(r, nil) {
			s.to = s.next
		}
	}
	return s.next < s.to
}
