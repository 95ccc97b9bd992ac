package topics

import (
	"cmp"
	"context"
	"math"

	"kafsck/batch"
	"kafsck/diff"
	"kafsck/replica"
	"kafsck/segment"
)

// partialCollector is a collector that needs only those records of a copy that the first copy lacks.
type partialCollector interface {
	// awaitsMarker reports whether it has records of a transaction that has not ended.
	awaitsMarker() bool
}

// differences returns the spans of a log that still have to be decoded once the copy first has been decoded without
// errors. ok is false if the entire log has to be decoded.
func (s *internalScan) differences(log, first *replica.Log) (spans []replica.Span, ok bool) {
	if first == nil || !log.Ascending || log.Bytes != log.BytesVerified+log.UnreadBytes() {
		return nil, false
	}
	spans = diff.LogContent{Log: log}.Differing(diff.LogContent{Log: first})
	_, partial := s.to.(partialCollector)
	return spans, len(spans) == 0 || partial && !log.HasLegacy
}

// spans decodes the batches that begin in some spans, and those after them up to the markers of
// their transactions.
func (s *internalScan) spans(ctx context.Context, log *replica.Log, spans []replica.Span) error {
	defer log.Release()
	var frame segment.Frame
	done := int64(math.MinInt64)
	for _, span := range spans {
		from := max(span.From, done)
		if from >= min(span.To, log.LogEndOffset) {
			continue
		}
		for b, err := range log.Blocks(from, math.MaxInt64) {
			if err = cmp.Or(err, ctx.Err()); err != nil {
				return err
			}
			if b.Base >= span.To && !s.to.(partialCollector).awaitsMarker() {
				break
			}
			if b.Base < from {
				continue
			}
			s.file, frame.Pos, done = log.Segments[b.Segment].Log, b.Position, b.Next()
			if !b.Whole() || b.Length > segment.MaxRaw {
				s.skip(b.Position)
				continue
			}
			if log.FromBundle() {
				s.records(&batch.Header{Attributes: b.Attributes, PartitionLeaderEpoch: b.WrittenEpoch, ProducerID: b.ProducerID}, b.Position, log.RedactedRecords(&b))
				continue
			}
			if frame.Batch, frame.Raw, err = log.Batch(&b, frame.Raw); err != nil {
				return err
			}
			s.batch(&frame)
		}
	}
	s.lastMs = max(s.lastMs, log.MaxTimestamp)
	return nil
}
