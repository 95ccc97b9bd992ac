package export

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"iter"

	"github.com/parquet-go/parquet-go"

	"kafsck/batch"
	"kafsck/replica/visibility"
)

// ParquetFile is an export in Parquet that is open for reading.
type ParquetFile struct{ f *parquet.File }

// OpenParquet opens a file that Parquet wrote. It returns ErrRedacted if the file has no keys and values.
func OpenParquet(in io.ReaderAt, size int64) (p *ParquetFile, err error) {
	defer damagedParquet(&err)
	f, err := parquet.OpenFile(in, size, parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true))
	if err != nil {
		return nil, err
	}
	if _, redacted := f.Lookup(redactedKey); redacted {
		return nil, ErrRedacted
	}
	for _, column := range []string{"partition", "offset", "timestampMs", "key", "value", "transactionState"} {
		if _, ok := f.Schema().Lookup(column); !ok {
			return nil, fmt.Errorf("not a kafsck export: it has no column %q", column)
		}
	}
	return &ParquetFile{f}, nil
}

// damagedParquet turns a panic of the Parquet library, which damaged input can cause, into an error.
func damagedParquet(err *error) {
	if r := recover(); r != nil {
		*err = fmt.Errorf("damaged Parquet data: %v", r)
	}
}

// Incident returns the JSON lines that SetIncident stored, if any.
func (p *ParquetFile) Incident() string {
	lines, _ := p.f.Lookup(incidentKey)
	return lines
}

// LeftOut returns the JSON lines that SetLeftOut stored, if any.
func (p *ParquetFile) LeftOut() string {
	lines, _ := p.f.Lookup(leftOutKey)
	return lines
}

// Records yields the records one by one. An error comes last. Origin is not set.
func (p *ParquetFile) Records() iter.Seq2[*Record, error] {
	return func(yield func(*Record, error) bool) {
		var rows *parquet.GenericReader[row]
		next := func() (r *Record, err error) {
			defer damagedParquet(&err)
			if rows == nil {
				rows = parquet.NewGenericReader[row](p.f)
			}
			var one [1]row
			if n, err := rows.Read(one[:]); n == 0 {
				return nil, cmp.Or(err, io.ErrNoProgress)
			}
			return one[0].record()
		}
		for n := range p.f.NumRows() {
			r, err := next()
			if errors.Is(err, io.EOF) {
				err = io.ErrUnexpectedEOF
			}
			if err != nil {
				yield(nil, fmt.Errorf("row %d: %w", n, err))
				return
			}
			if !yield(r, nil) {
				return
			}
		}
	}
}

// ReadParquet returns all records of a file that Parquet wrote at once, so it suits only small files. Origin is not
// set. It returns ErrRedacted if the file has no keys and values.
func ReadParquet(in io.ReaderAt, size int64) ([]*Record, error) {
	f, err := OpenParquet(in, size)
	if err != nil {
		return nil, err
	}
	out := []*Record{}
	for r, err := range f.Records() {
		if err != nil {
			return nil, err
		}
		out = append(out, r)
	}
	return out, nil
}

func (x *row) record() (*Record, error) {
	var err error
	r := &Record{Place: Place{Partition: x.Partition, TopicID: or(x.TopicID, ""), BrokerName: or(x.BrokerName, ""), Broker: or(x.Broker, -1), File: x.File, Position: x.BatchPosition}, Magic: int8(x.Magic),
		Offset: x.Offset, WrittenOffset: or(x.WrittenOffset, x.Offset), LeaderEpoch: x.LeaderEpoch, WrittenEpoch: or(x.WrittenEpoch, x.LeaderEpoch), Misread: x.WrittenOffset != nil,
		Timestamp: x.TimestampMs, Key: bytesOf(x.Key), Value: bytesOf(x.Value), ProducerID: x.ProducerID, ProducerEpoch: int16(x.ProducerEpoch), Sequence: x.Sequence,
		Transactional: x.Transactional, State: visibility.TransactionState(x.TransactionState), Control: x.Control, ControlType: or(x.ControlType, ""), Coordinator: or(x.CoordinatorEpoch, -1)}
	if r.TimestampType, err = timestampTypeOf(x.TimestampType); err != nil {
		return nil, err
	}
	r.Codec = codecOf(x.Codec)
	for _, h := range x.Headers {
		r.Headers = append(r.Headers, batch.RecordHeader{Key: string(h.Key), Value: bytesOf(h.Value)})
	}
	if l := x.Lost; l != nil {
		r.Lost = &Lost{Committed: l.Committed, Acknowledged: l.Acknowledged, Cause: l.Cause, Mark: Mark{Kind: MarkKind(l.Mark), Offset: or(l.MarkOffset, -1), By: or(l.DuplicateBy, "")}}
	}
	return r, nil
}
