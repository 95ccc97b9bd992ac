package topics

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math"

	"kafsck/batch"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/segment"
)

// internalScan passes the records of one copy to a collector. It skips and counts damaged batches and other bytes. It
// keeps the order of the file rather than that of the offsets, because no CRC covers a base offset.
type internalScan struct {
	r    *internalReader
	p    *InternalPartition
	ic   *InternalCopy
	to   collector
	file *logdir.File
	d    *batch.Decompressor

	rec    internalRecord
	lastMs int64
	next   int64 // the offset after the last record

	undecoded map[string]*Undecoded
}

func (r *internalReader) newScan(p *InternalPartition, ic *InternalCopy, from bool) *internalScan {
	return &internalScan{r: r, p: p, ic: ic, to: r.begin(copyToRead{p: p, ic: ic, from: from}), d: new(batch.Decompressor), lastMs: -1, undecoded: map[string]*Undecoded{}}
}

// read decodes a log, except what it has in common with first, which may be nil. It returns an error if a read fails or
// ctx ends.
func (s *internalScan) read(ctx context.Context, log, first *replica.Log) error {
	if spans, ok := s.differences(log, first); ok {
		return s.spans(ctx, log, spans)
	}
	if log.FromBundle() {
		return s.spans(ctx, log, []replica.Span{{From: math.MinInt64, To: math.MaxInt64}})
	}
	for i, seg := range log.Segments {
		if err := s.segment(ctx, seg.Log, seg.BaseOffset); err != nil {
			return fmt.Errorf("segment %d of %d: %w", i+1, len(log.Segments), err)
		}
		s.r.work.Add(seg.Log.Size)
	}
	return nil
}

// finish passes the results to the collector and the reader.
func (s *internalScan) finish() {
	s.ic.NewestMs = s.lastMs
	s.to.end()
	s.r.mu.Lock()
	defer s.r.mu.Unlock()
	for _, u := range s.undecoded {
		countUndecoded(s.r.undecoded, *u)
	}
}

func (s *internalScan) segment(ctx context.Context, file *logdir.File, base int64) error {
	s.file = file
	for frame, err := range file.Frames(segment.ScanOptions{NextOffset: base}) {
		if err == nil {
			err = ctx.Err()
		}
		if err != nil {
			return err
		}
		s.frame(frame)
	}
	return nil
}

func (s *internalScan) frame(f *segment.Frame) {
	switch {
	case f.Kind == segment.Zeros || f.Kind == segment.Torn || f.Kind == segment.Embedded:
	case f.Damage != nil || f.Raw == nil:
		s.skip(f.Pos)
	case f.Kind == segment.Batch:
		s.batch(f)
	case f.Kind == segment.Legacy:
		s.message(f)
	default:
		s.skip(f.Pos)
	}
}

func (s *internalScan) skip(position int64) {
	if s.ic.Skipped++; s.ic.SkippedAt == "" {
		s.ic.SkippedAt = fmt.Sprintf("%s, position %d", s.file.Path, position)
	}
}

func (s *internalScan) batch(f *segment.Frame) {
	s.records(&f.Batch.Header, f.Pos, f.Batch.Records(s.d))
}

func (s *internalScan) records(v *batch.Header, position int64, records iter.Seq2[batch.Record, error]) {
	ok := true
	for rec, err := range records {
		if err != nil {
			ok = false
			break
		}
		if !v.Attributes.Control() {
			s.record(&rec, v.PartitionLeaderEpoch, v.ProducerID, v.Attributes.Transactional() && v.ProducerID >= 0)
			continue
		}
		c, err := batch.ParseControl(rec.Key, rec.Value)
		if err != nil {
			ok = false
			break
		}
		s.advance(rec.Offset, rec.Timestamp)
		if c.Type == batch.ControlAbort || c.Type == batch.ControlCommit {
			s.to.marker(v.ProducerID, c.Type == batch.ControlCommit, rec.Offset, s.lastMs)
		}
	}
	if !ok {
		s.skip(position)
	}
}

// advance notes the offset and the time of a record.
func (s *internalScan) advance(offset, ms int64) {
	if s.lastMs = max(s.lastMs, ms); offset > s.next {
		s.ic.CompleteSinceMs = s.lastMs
	}
	s.next = offset + 1
}

func (s *internalScan) record(rec *batch.Record, epoch int32, producerID int64, transactional bool) {
	r := &s.rec
	r.offset, r.timeMs, r.epoch, r.producerID, r.transactional = rec.Offset, rec.Timestamp, epoch, producerID, transactional
	if r.timeMs < 0 {
		r.timeMs = s.lastMs
	}
	s.advance(r.offset, r.timeMs)
	r.file = s.file
	if c, ok := s.to.(*groupCollector); ok && c.repeat(rec.Key, rec.Value, r) {
		return
	}
	r.Record = s.r.topic.Decode(rec.Key, rec.Value)
	// A message of format 0 has no timestamp, so use the time inside the commit.
	if r.timeMs < 0 {
		if c, ok := r.OffsetCommit(); ok && c.CommitMs >= 0 {
			r.timeMs = c.CommitMs
		}
	}
	if r.Err != nil {
		s.note(r)
	}
	s.to.record(&s.rec)
}

// message decodes a message of format 0 or 1, or the messages inside a compressed one, up to the first damaged one.
func (s *internalScan) message(f *segment.Frame) {
	for r, err := range batch.LegacyRecords(f.Raw, s.d) {
		if errors.Is(err, batch.ErrTorn) {
			return // a broker treats this as the end of the message
		}
		if err != nil || r.Codec != batch.None && batch.CheckLegacyCRC(r.Raw) != nil {
			s.skip(f.Pos)
			return
		}
		s.record(&r.Record, -1, -1, false)
	}
}
