package diff

import (
	"errors"
	"iter"
	"math"
	"math/bits"

	"github.com/zeebo/xxh3"

	"kafsck/batch"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
	"kafsck/replica/block"
	"kafsck/replica/counterpart"
	"kafsck/segment"
)

// maxBatchBytes caps what one batch may decompress to while records are compared.
const maxBatchBytes = batch.DefaultLimit

// entry is one record reduced to what comparison needs.
type entry struct {
	offset       int64
	content      xxh3.Uint128 // key and value
	headers      xxh3.Uint128 // zero without any
	timestamp    int64
	key          xxh3.Uint128
	hasKey       bool
	null         bool // null value: a tombstone when the record has a key
	control      bool
	opaque       bool // the batch could not be decoded, so content is the hash of its bytes
	*block.Block      // the block it lies in
}

// sameRecord reports whether two entries are the same record: timestamp, key, value and
// headers.
//
// A leader converted records to the format that a follower asked for, if the brokers had different versions or settings
// of log.message.format.version. Conversion from format 2 drops the headers, and from format 1 the timestamp. The
// result is still the same record.
//
// Source: KafkaApis.handleFetchRequest (maybeConvertFetchedData), RecordsUtil.downConvert.
func (e *entry) sameRecord(o *entry) bool {
	if e.control != o.control || e.opaque != o.opaque {
		return false
	}
	hasSameHeaders := e.headers == o.headers || e.Magic != o.Magic
	hasSameTime := e.timestamp == o.timestamp || (e.Magic != o.Magic && min(e.Magic, o.Magic) == 0)
	return e.content == o.content && hasSameHeaders && hasSameTime
}

// body is the hashes of a record's key and value, and of its headers.
type body struct{ content, headers xxh3.Uint128 }

func (e *entry) identity() counterpart.Record[body] {
	r := counterpart.Record[body]{Body: body{e.content, e.headers}, Timestamp: e.timestamp, IsAppendTime: e.Attributes.TimestampType() == batch.LogAppendTime}
	r.Number = counterpart.Number{ProducerID: e.ProducerID, ProducerEpoch: e.ProducerEpoch, Sequence: -1}
	if e.BaseSequence >= 0 {
		r.Sequence = batch.IncrementSequence(e.BaseSequence, int32(e.offset-e.Base))
	}
	return r
}

// fill copies the fields by which records are compared.
func (e *entry) fill(r *batch.Record) {
	e.timestamp, e.hasKey, e.null = r.Timestamp, r.Key != nil, r.Value == nil
	e.key = hashField(r.Key)
	e.content = chain(e.key, hashField(r.Value))
	for _, h := range r.Headers {
		e.headers = chain(chain(e.headers, xxh3.HashString128(h.Key)), hashField(h.Value))
	}
}

// hashField is zero for null, which differs from empty.
func hashField(b []byte) xxh3.Uint128 {
	if b == nil {
		return xxh3.Uint128{}
	}
	return xxh3.Hash128(b)
}

// chain combines two hashes so that their order matters.
func chain(a, b xxh3.Uint128) xxh3.Uint128 {
	const odd = 0x9e3779b97f4a7c15
	return xxh3.Uint128{Hi: bits.RotateLeft64(a.Hi*odd, 31) ^ b.Hi, Lo: bits.RotateLeft64(a.Lo*odd, 31) ^ b.Lo}
}

// errUndecodable means that a batch has a valid CRC, but that its records cannot be decoded. It describes the bytes,
// and is not a failed read.
var errUndecodable = errors.New("records cannot be decoded")

// appendEntries decodes the records of one block. It returns a failed read unchanged, and errUndecodable if the bytes
// are not valid records.
func appendEntries(out []entry, c Content, b *block.Block, d *batch.Decompressor) ([]entry, error) {
	control := b.Control()
	var r batch.Record
	err := eachRecord(c, b, d, &r, func() bool {
		out = append(out, entry{})
		e := lists.LastOrNil(out)
		e.offset, e.control, e.Block = r.Offset, control, b
		e.fill(&r)
		return true
	})
	if err != nil {
		return nil, readOr(err, errUndecodable)
	}
	return out, nil
}

// eachRecord is Content.Records in the form of [replica.Log.EachRecord], which is faster.
func eachRecord(c Content, b *block.Block, d *batch.Decompressor, r *batch.Record, use func() bool) error {
	if l := logOf(Exact(c)); l != nil {
		return l.EachRecord(b, d, r, use)
	}
	return replica.EachOf(c.Records(b, d), r, use)
}

// readOr returns err if it is a failed read, and other for any other error.
func readOr(err, other error) error {
	var re *segment.ReadError
	// A batch that exceeds our limit, or whose records a bundle lacks, is not damaged. It just was not read.
	if errors.As(err, &re) || errors.Is(err, batch.ErrTooLarge) {
		return err
	}
	return other
}

// Records yields the records of the intact blocks in spans, in offset order. Keys and values are borrowed until the
// next step. It skips blocks that cannot be decoded. An error is a failed read.
func Records(c Content, spans []replica.Span) iter.Seq2[batch.Record, error] {
	return func(yield func(batch.Record, error) bool) {
		d := batch.NewDecompressor(maxBatchBytes)
		for _, s := range spans {
			for b, err := range c.Blocks(s.From, s.To) {
				if err != nil {
					yield(batch.Record{}, err)
					return
				}
				if !b.Whole() {
					continue
				}
				block := b
				for r, err := range c.Records(&block, d) {
					if err != nil {
						if err = readOr(err, nil); err != nil {
							yield(batch.Record{}, err)
							return
						}
						break
					}
					if r.Offset >= s.From && r.Offset < s.To && !yield(r, nil) {
						return
					}
				}
			}
		}
	}
}

// EachTimestamp calls use for each record of a block. It fails as Content.Records does.
func EachTimestamp(c Content, b *block.Block, d *batch.Decompressor, use func(offset, ms int64)) error {
	if l := logOf(Exact(c)); l != nil {
		return l.EachTimestamp(b, d, use) // beside a bundle, Records would hash each record
	}
	for r, err := range c.Records(b, d) {
		if err != nil {
			return err
		}
		use(r.Offset, r.Timestamp)
	}
	return nil
}

// CountRecords returns how many records of a block are in [from, to). It uses the count in the header if the range
// covers the block, and RecordRuns otherwise.
func CountRecords(c Content, b *block.Block, from, to int64) (int64, error) {
	if b.Records >= 0 && from <= b.Base && to >= b.Next() {
		return int64(b.Records), nil
	}
	runs, err := RecordRuns(c, b, from, to)
	if tolerates(c, err) {
		return ShareOfRecords(b, from, to), nil
	}
	var n int64
	for _, r := range runs {
		n += r.To - r.From
	}
	return n, err
}

// ShareOfRecords estimates how many records of a block are in [from, to), as if they were spread evenly.
func ShareOfRecords(b *block.Block, from, to int64) int64 {
	if b.Records < 0 {
		return to - from
	}
	below := func(offset int64) int64 {
		return int64(math.Round(float64(offset-b.Base) / float64(b.Next()-b.Base) * float64(b.Records)))
	}
	return below(to) - below(from)
}

// RecordRuns returns the offsets in [from, to) at which a block has records. Only compacted batches and compressed
// messages of format 0 or 1 are decoded for it; where that fails, every offset counts as a record. An error is a failed
// read.
func RecordRuns(c Content, b *block.Block, from, to int64) (runs []replica.Span, err error) {
	all := []replica.Span{{From: from, To: to}}
	if b.Legacy && b.Codec == batch.None || !b.Legacy && b.Records < 0 || int64(b.Records) == b.Last-b.Base+1 {
		return all, nil
	}
	for r, err := range c.Records(b, batch.NewDecompressor(maxBatchBytes)) {
		if err != nil {
			return all, readOr(err, nil)
		}
		if r.Offset >= from && r.Offset < to {
			runs = spans.Append(runs, replica.Span{From: r.Offset, To: r.Offset + 1})
		}
	}
	return runs, nil
}
