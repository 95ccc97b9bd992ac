package dump

import (
	"context"
	"errors"
	"fmt"

	"kafsck/batch"
	"kafsck/internal/base/exit"
	"kafsck/internal/logs/records"
	"kafsck/internaltopic"
	"kafsck/kraft"
	"kafsck/report"
	"kafsck/segment"
)

// records prints the records of a batch, or of a message of format 0 or 1.
func (l *logDump) records(ctx context.Context, f *segment.Frame) {
	for r, err := range records.Of(f, l.decompressor) {
		if err != nil {
			l.undecoded(err)
			return
		}
		if l.stopped(ctx) {
			return
		}
		if !l.Offsets.Contains(r.Offset) || !l.Times.Contains(r.Timestamp) {
			continue
		}
		rec := report.DumpRecord{Frame: f, Record: &r.Record, TimestampType: f.Batch.Attributes.TimestampType(), Legacy: r.Legacy, BadCRC: r.BadCRC}
		if r.Legacy != nil {
			rec.TimestampType = r.Legacy.TimestampType
		}
		decodeRecord(&rec, l.decoder)
		l.record(&rec)
	}
}

// record prints and counts a record, if --where matches it.
func (l *logDump) record(rec *report.DumpRecord) {
	if !l.where.record(rec) {
		return
	}
	l.printDeferredBatch()
	s := &l.sum
	s.Shown++
	if rec.BadCRC && rec.Frame.Damage == nil {
		l.Fail(exit.Findings) // The wrapper is intact, so this damage has not been counted yet.
	}
	switch {
	case rec.Why == "":
	case rec.Unknown:
		s.Unknown++
		l.failIfStrict(rec.Offset, rec.Why)
	default:
		s.Undecoded++
		l.Fail(exit.Findings)
		l.failIfStrict(rec.Offset, rec.Why)
	}
	if failure := l.schemas.attach(l.t.owner.partition, rec); failure != "" {
		l.failIfStrict(rec.Offset, failure)
	}
	l.out.Record(rec)
}

// failIfStrict reports a record that could not be decoded and sets the exit code, if --strict was
// given.
func (l *logDump) failIfStrict(offset int64, why string) {
	if l.Strict {
		l.Complain("%s: offset %d: %s", l.t.path, offset, why)
		l.Fail(exit.Findings)
	}
}

// decodeControl decodes a control record.
func decodeControl(rec *report.DumpRecord) {
	c, err := batch.ParseControl(rec.Key, rec.Value)
	if err != nil {
		rec.Why = err.Error()
		return
	}
	rec.Control, rec.Decoded = &c, report.DecodedControl(&c)
	if rec.Decoded.Type == "" {
		rec.Why, rec.Unknown = fmt.Sprintf("unknown type of control record: %d", c.TypeID), true
	}
}

// decodeRecord decodes a control record or a record of an internal topic. An unknown type or
// version is not damage, because a newer Kafka may have written it. Bytes that do not fit a known
// schema are damage.
func decodeRecord(rec *report.DumpRecord, kind Kind) {
	if rec.Legacy == nil && rec.Frame.Batch.Attributes.Control() {
		decodeControl(rec)
		return
	}
	if kind == kindMetadata {
		m, err := kraft.DecodeRecord(rec.Value)
		rec.Secret = kraft.HoldsSecret(rec.Value)
		if err == nil {
			rec.Metadata = &m
		} else {
			rec.Why = err.Error()
			rec.Unknown = errors.Is(err, kraft.ErrUnknownType) || errors.Is(err, kraft.ErrFrameVersion) || errors.Is(err, kraft.ErrVersion)
		}
		if err == nil || rec.Unknown && !errors.Is(err, kraft.ErrFrameVersion) {
			rec.Decoded = report.DecodedMetadata(string(kind), &m, err != nil)
		}
		return
	}
	topic, ok := topicDecoders[kind]
	if !ok {
		return
	}
	r := topic.Decode(rec.Key, rec.Value)
	rec.Decoded = r.Decoded()
	if err := r.Err; err != nil {
		rec.Why = err.Error()
		rec.Unknown = errors.Is(err, internaltopic.ErrUnknownType) || errors.Is(err, internaltopic.ErrFrameVersion) || errors.Is(err, internaltopic.ErrVersion)
	}
}

// undecoded reports records that are not shown, because of damage or a limit of kafsck.
func (l *logDump) undecoded(err error) {
	l.printDeferredBatch()
	limit := errors.Is(err, batch.ErrTooLarge)
	if limit {
		l.Fail(exit.Incomplete)
	} else {
		l.Fail(exit.Findings)
	}
	l.out.Undecoded(err.Error(), limit)
}
