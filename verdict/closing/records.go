package closing

import (
	"errors"
	"hash/maphash"
	"iter"

	"kafsck/batch"
	"kafsck/format/bundle"
	"kafsck/replica"
	"kafsck/replica/block"
	"kafsck/replica/counterpart"
)

// seed is that of all hashes in this package. They never leave the process.
var seed = maphash.MakeSeed()

// record is what the check needs to recognise a record wherever it is.
type record struct {
	counterpart.Record[uint64]
	key       uint64 // a hash of the key
	offset    int64
	epoch     int32
	tombstone bool
}

// recordsOf yields the records of a batch. An error ends it.
func recordsOf(l *replica.Log, b *block.Block, d *batch.Decompressor) iter.Seq2[record, error] {
	return func(yield func(record, error) bool) {
		l.CompareWithBundles(false)
		x := record{epoch: b.Epoch}
		x.IsAppendTime = b.Attributes.TimestampType() == batch.LogAppendTime
		x.Number = counterpart.Number{ProducerID: b.ProducerID, ProducerEpoch: b.ProducerEpoch, Sequence: -1}
		for r, err := range l.RecordsOf(b, d) {
			var headers []byte
			if len(r.Headers) > 0 {
				headers = r.Headers[0].Value // it is the hash of all of them
			}
			x.key = maphash.Bytes(seed, r.Key)
			x.Body = maphash.Comparable(seed, [3]uint64{x.key, maphash.Bytes(seed, r.Value), maphash.Bytes(seed, headers)})
			x.offset = r.Offset
			x.Timestamp = r.Timestamp
			if b.BaseSequence >= 0 {
				x.Sequence = batch.IncrementSequence(b.BaseSequence, int32(r.Offset-b.Base))
			}
			x.tombstone = r.Value == nil
			if !yield(x, err) || err != nil {
				return
			}
		}
	}
}

// blocksOf yields the batches with offsets in [from, to). A Summary block stands for those that cannot be listed.
func (x *check) blocksOf(l *replica.Log, from, to int64) iter.Seq[block.Block] {
	return func(yield func(block.Block) bool) {
		for next := from; next < to; {
			var failure error
			for b, err := range l.Outline(next, to) {
				if err != nil {
					failure = err
					break
				}
				if x.ctx.Err() != nil || !yield(b) {
					return
				}
				next = max(next, b.Next())
			}
			if failure == nil {
				return
			}
			end := to
			if lack, ok := errors.AsType[*bundle.Missing](failure); !ok {
				x.failed(l, failure)
			} else if lack.To > next {
				end = min(lack.To, to)
			}
			if next < end && !yield(block.Block{Base: next, Last: end - 1, Summary: true}) {
				return
			}
			next = end
		}
	}
}

// offsetSet is a set of offsets that takes about a bit for each if they are close together.
type offsetSet map[int64]uint64

func (s offsetSet) add(offset int64)      { s[offset>>6] |= 1 << (offset & 63) }
func (s offsetSet) has(offset int64) bool { return s[offset>>6]&(1<<(offset&63)) != 0 }

func (s offsetSet) hasAll(from, to int64) bool {
	for offset := from; offset < to; offset++ {
		if !s.has(offset) {
			return false
		}
	}
	return true
}
