package absence

import (
	"context"
	"encoding/binary"
	"errors"
	"iter"

	"kafsck/batch"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/logdir/logseek"
	"kafsck/segment"
)

// content says what the files of a log have at some offsets.
type content uint8

const (
	nothing content = iota // no batch
	data
	marker
	replaced   // only a file that the cleaner's output replaces has records
	emptied    // an intact batch has the offsets, but no records at them
	unreadable // damaged bytes are where the offsets would be
	claimed    // only a batch with a damaged base offset has them
)

// run is the offsets [from, to), which have the same content.
type run struct {
	from, to int64
	content  content
}

// scanner divides a range of offsets into runs.
type scanner struct {
	scanOptions
	next, to     int64 // the offsets that are left
	previousEnd  int64 // of the batches that were read in this segment, or its base offset
	afterDamage  bool  // damaged bytes follow the last intact batch
	claims       []run // the first few batches whose base offset is too high, ascending
	decompressor batch.Decompressor
	yield        func(run, error) bool
}

// scanOptions describe the log to scan.
type scanOptions struct {
	segments []*logdir.Segment
	end      int64 // the offset after the log
	// decodes is set to decode every batch, and not only those whose headers leave their offsets open.
	decodes bool
}

// scan yields runs that cover the offsets [from, to) of a log, in ascending order. A failed read is yielded last.
func scan(ctx context.Context, log scanOptions, from, to int64) iter.Seq2[run, error] {
	return func(yield func(run, error) bool) {
		s := &scanner{scanOptions: log, next: from, to: to, yield: yield}
		seek := logseek.Log{Segments: log.segments}
		for i := seek.SegmentOf(from); i < len(log.segments) && log.segments[i].BaseOffset < s.to; i++ {
			if !s.skipTo(log.segments[i].BaseOffset) {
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
	file, err := logseek.Open(ctx, seek.File())
	if err != nil {
		return err
	}
	defer file.Close()
	s.afterDamage = false
	s.previousEnd = seek.Segments[seek.At].BaseOffset
	options := segment.ScanOptions{From: start, NextOffset: s.previousEnd, BufferSize: 256 << 10}
	for f, err := range seek.File().Frames(options) {
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		isBatch := f.Kind == segment.Batch || f.Kind == segment.Legacy
		switch {
		case !isBatch || f.Damage != nil:
			// Zeros at the end of a segment are preallocated space.
			s.afterDamage = s.afterDamage || f.Kind != segment.Zeros
		case s.isTooHigh(f, file, seek.Segments[seek.At+1:]):
			s.afterDamage = true
			s.noteClaim(&f.Batch.Header)
		case !s.intact(f):
			return nil
		}
	}
	return nil
}

// keptClaims limits the memory for a log in which many base offsets are damaged.
const keptClaims = 256

func (s *scanner) noteClaim(h *batch.Header) {
	if len(s.claims) < keptClaims {
		s.claims = append(s.claims, run{h.BaseOffset, h.NextOffset(), claimed})
		lists.SortStableBy(s.claims, func(r run) int64 { return r.from })
	}
}

// isTooHigh reports whether a batch follows a gap only because its base offset is damaged, which no CRC shows. What
// comes after it then begins in that gap. The analysis corrects such a batch too, but may have skipped this part.
func (s *scanner) isTooHigh(f *segment.Frame, file *logseek.File, later []*logdir.Segment) bool {
	h := &f.Batch.Header
	if f.Kind != segment.Batch || h.BaseOffset <= s.previousEnd {
		return false
	}
	if following, err := file.Bytes(f.End(), 8); err == nil {
		base := int64(binary.BigEndian.Uint64(following))
		if s.previousEnd < base && base < h.NextOffset() {
			return true
		}
	}
	end := s.end
	if len(later) > 0 {
		end = later[0].BaseOffset
	}
	// In a copy of a running broker, the cleaner's output can overlap the next segment, so only an exact fit counts.
	return end == s.previousEnd+h.NextOffset()-h.BaseOffset || h.BaseOffset >= s.end
}

// intact takes the next batch, and reports whether more are needed.
func (s *scanner) intact(f *segment.Frame) bool {
	last := f.Legacy.Offset
	if f.Kind == segment.Batch {
		last = f.Batch.LastOffset()
	}
	more := s.batch(f, last)
	// A base offset that is too low leaves a gap after the batch.
	s.afterDamage = f.Kind == segment.Batch && f.Batch.BaseOffset < s.previousEnd
	s.previousEnd = max(s.previousEnd, last+1)
	return more
}

func (s *scanner) batch(f *segment.Frame, last int64) bool {
	h := &f.Batch.Header
	isDense := int64(h.RecordCount) > last-h.BaseOffset
	switch {
	case last < s.next:
		return true
	case f.Kind == segment.Legacy:
		return s.records(f, last, nothing)
	case !s.skipTo(h.BaseOffset):
		return false
	case h.Attributes.Control():
		return s.extend(last+1, marker)
	case isDense && (!s.decodes || f.Raw == nil):
		return s.extend(last+1, data)
	case isDense:
		return s.records(f, last, unreadable)
	}
	return s.records(f, last, emptied)
}

// records decodes a batch whose header does not show which offsets it has. between is the content of the others.
func (s *scanner) records(f *segment.Frame, last int64, between content) bool {
	if between == nothing && s.afterDamage {
		between = unreadable
	}
	for r, err := range segment.StoredRecords(f, &s.decompressor) {
		if errors.Is(err, batch.ErrTooLarge) && between != emptied {
			return s.extend(last+1, data) // This is a limit of kafsck, and no damage.
		}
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
	between := nothing
	if s.afterDamage {
		between = unreadable
	}
	for _, c := range s.claims {
		if !s.extend(min(c.from, offset), between) || !s.extend(min(c.to, offset), claimed) {
			return false
		}
	}
	return s.extend(offset, between)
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
