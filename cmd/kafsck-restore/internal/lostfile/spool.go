package lostfile

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"iter"
	"os"
	"slices"

	"kafsck/batch"
	"kafsck/export"
	"kafsck/internal/files/outfile"
	"kafsck/internal/formats/receipt"
)

// Record is a record of an export, reduced to what a restore needs.
type Record struct {
	Offset        int64
	Timestamp     int64 // -1 if it has none
	ProducerID    int64
	MarkOffset    int64
	Epoch         int32
	Sequence      int32
	ProducerEpoch int16
	Codec         batch.Codec
	Control       bool
	State         export.TransactionState
	Mark          export.MarkKind // "" in an export made without --lost
	// Body is the key, the value and the headers, as AppendBody encodes them.
	Body []byte
}

// AppendBody encodes a key, a value and headers as they are in a Kafka record. Equal records
// have equal bodies, and null differs from empty.
func AppendBody(b, key, value []byte, headers []batch.RecordHeader) []byte {
	b = appendSized(appendSized(b, key), value)
	b = binary.AppendVarint(b, int64(len(headers)))
	for _, h := range headers {
		b = append(binary.AppendVarint(b, int64(len(h.Key))), h.Key...)
		b = appendSized(b, h.Value)
	}
	return b
}

func appendSized(b, v []byte) []byte {
	if v == nil {
		return binary.AppendVarint(b, -1)
	}
	return append(binary.AppendVarint(b, int64(len(v))), v...)
}

// KeyOf returns the key in a body, nil if it is null.
func KeyOf(body []byte) []byte {
	length, n := binary.Varint(body)
	if length < 0 {
		return nil
	}
	return body[n : n+int(length)]
}

var (
	states = []export.TransactionState{export.None, export.Committed, export.Aborted, export.Open, export.Hanging, export.Unknown}
	marks  = []export.MarkKind{"", export.Absent, export.Superseded, export.Duplicate, export.NotCompared}
)

// spool is the temporary file. Each record is a head of headSize bytes and its body.
type spool struct {
	file *outfile.Scratch
	out  *bufio.Writer
	size int64
	buf  []byte
}

const headSize = 50

// extent is a part of the spool with records of one partition.
type extent struct{ from, to int64 }

func newSpool() (*spool, error) {
	file, err := outfile.NewScratch(os.TempDir())
	if err != nil {
		return nil, spoolError(err)
	}
	return &spool{file: file, out: bufio.NewWriterSize(file, 256<<10)}, nil
}

func spoolError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("the temporary copy of the records: %w; set TMPDIR to a directory with room for them", err)
}

func (s *spool) flush() error { return spoolError(s.out.Flush()) }

func (s *spool) add(p *Partition, r *export.Record) error {
	mark := export.Mark{Offset: -1}
	if r.Lost != nil {
		mark = r.Lost.Mark
	}
	state := slices.Index(states, r.State)
	if state < 0 || r.Offset < 0 {
		return fmt.Errorf("the record has the offset %d and the transactionState %.40q, which kafsck does not write", r.Offset, r.State)
	}
	control := byte(0)
	if r.Control {
		control = 1
	}
	order := binary.LittleEndian
	b := order.AppendUint32(s.buf[:0], 0)
	for _, n := range [...]int64{r.Offset, r.Timestamp, r.ProducerID, mark.Offset} {
		b = order.AppendUint64(b, uint64(n))
	}
	b = order.AppendUint32(order.AppendUint32(b, uint32(r.LeaderEpoch)), uint32(r.Sequence))
	b = order.AppendUint16(b, uint16(r.ProducerEpoch))
	b = append(b, byte(r.Codec), control, byte(state), byte(max(slices.Index(marks, mark.Kind), 0)))
	b = AppendBody(b, r.Key, r.Value, r.Headers)
	order.PutUint32(b, uint32(len(b)-headSize))
	s.buf = b

	if n := len(p.extents); n == 0 || p.extents[n-1].to != s.size {
		p.extents = append(p.extents, extent{from: s.size})
	}
	s.size += int64(len(b))
	p.extents[len(p.extents)-1].to = s.size
	p.Count++
	_, err := s.out.Write(b)
	return spoolError(err)
}

// Records yields the partition's records in the order of the export. A Record is valid until the
// next one. An error comes last.
func (p *Partition) Records() iter.Seq2[*Record, error] {
	return func(yield func(*Record, error) bool) {
		parts := make([]io.Reader, len(p.extents))
		for i, x := range p.extents {
			parts[i] = io.NewSectionReader(p.spool.file, x.from, x.to-x.from)
		}
		in := bufio.NewReaderSize(io.MultiReader(parts...), 64<<10)
		var r Record
		head := make([]byte, headSize)
		for range p.Count {
			if err := r.read(in, head); err != nil {
				yield(nil, spoolError(err))
				return
			}
			if (r.State == export.Open || r.State == export.Hanging) && slices.ContainsFunc(p.committed, r.isIn) {
				r.State = export.Committed
			}
			if !yield(&r, nil) {
				return
			}
		}
	}
}

func (r *Record) isIn(t receipt.CommittedTransaction) bool {
	return r.ProducerID == t.ProducerID && r.ProducerEpoch == t.ProducerEpoch && t.From <= r.Offset && r.Offset < t.To
}

func (r *Record) read(in io.Reader, head []byte) error {
	if _, err := io.ReadFull(in, head); err != nil {
		return err
	}
	order := binary.LittleEndian
	long := func(at int) int64 { return int64(order.Uint64(head[at:])) }
	length := int(order.Uint32(head))
	*r = Record{Offset: long(4), Timestamp: long(12), ProducerID: long(20), MarkOffset: long(28),
		Epoch: int32(order.Uint32(head[36:])), Sequence: int32(order.Uint32(head[40:])), ProducerEpoch: int16(order.Uint16(head[44:])),
		Codec: batch.Codec(head[46]), Control: head[47] == 1, State: states[head[48]], Mark: marks[head[49]],
		Body: slices.Grow(r.Body[:0], length)[:length]}
	_, err := io.ReadFull(in, r.Body)
	return err
}
