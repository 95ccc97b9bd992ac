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
	"kafsck/internal/outfile"
	"kafsck/records/export"
	"kafsck/records/receipt"
	"kafsck/replica/visibility"
)

// Record is a record of an export, reduced to what a restore needs.
type Record struct {
	Head
	// Index is its place among the records of its partition.
	Index int
	State visibility.TransactionState
	// IsUnproved is set if the operator has to decide whether its transaction was committed. State is then Committed.
	IsUnproved bool
	Mark       export.MarkKind // "" in an export made without --lost
	// Body is the key, the value and the headers, as AppendBody encodes them.
	Body []byte
}

// Head is the part of a Record that has a fixed size.
type Head struct {
	Offset        int64
	Timestamp     int64 // -1 if it has none
	ProducerID    int64
	MarkOffset    int64
	Epoch         int32
	Sequence      int32
	ProducerEpoch int16
	Codec         batch.Codec
	Control       bool
	AppendTime    bool // the broker set the timestamp
	MayBeDeleted  bool // it was probably deleted or aborted; see export.Lost
	LostOrDeleted bool // it has export.CauseMaybeDeleted
}

// spooled precedes each body in the spool. State and Mark are indexes into states and marks.
type spooled struct {
	Head
	Length      uint32
	State, Mark uint8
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

// HasValue reports whether the value in a body is not null.
func HasValue(body []byte) bool {
	keyLength, n := binary.Varint(body)
	length, _ := binary.Varint(body[n+int(max(keyLength, 0)):])
	return length >= 0
}

var (
	states = []visibility.TransactionState{visibility.None, visibility.Committed, visibility.Aborted, visibility.Open, visibility.Hanging, visibility.Unknown}
	marks  = []export.MarkKind{"", export.Absent, export.Superseded, export.Duplicate, export.NotCompared}
)

// spool is the temporary file. Each record is a head of headSize bytes and its body.
type spool struct {
	file *outfile.Scratch
	out  *bufio.Writer
	size int64
	buf  []byte
}

var headSize = binary.Size(spooled{})

// extent is a part of the spool with records of one partition.
type extent struct {
	spool    *spool
	from, to int64
}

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
	s.buf = AppendBody(s.buf[:0], r.Key, r.Value, r.Headers)
	appendTime := r.TimestampType == batch.LogAppendTime
	lostOrDeleted := r.Lost != nil && r.Lost.Cause == export.CauseMaybeDeleted
	head := spooled{Head{r.Offset, r.Timestamp, r.ProducerID, mark.Offset, r.LeaderEpoch, r.Sequence, r.ProducerEpoch, r.Codec, r.Control, appendTime, r.Lost.MayBeDeleted(), lostOrDeleted},
		uint32(len(s.buf)), uint8(state), uint8(max(slices.Index(marks, mark.Kind), 0))}
	if n := len(p.extents); n == 0 || p.extents[n-1].to != s.size {
		p.extents = append(p.extents, extent{spool: s, from: s.size})
	}
	s.size += int64(headSize + len(s.buf))
	p.extents[len(p.extents)-1].to = s.size
	p.Count++
	p.MayHaveDeleted = p.MayHaveDeleted || head.MayBeDeleted || head.LostOrDeleted
	_ = binary.Write(s.out, binary.LittleEndian, &head) // the next write returns its error too
	_, err := s.out.Write(s.buf)
	return spoolError(err)
}

// Records yields the partition's records in the order of the export. A Record is valid until the
// next one. An error comes last.
func (p *Partition) Records() iter.Seq2[*Record, error] {
	return func(yield func(*Record, error) bool) {
		parts := make([]io.Reader, len(p.extents))
		for i, x := range p.extents {
			parts[i] = io.NewSectionReader(x.spool.file, x.from, x.to-x.from)
		}
		in := bufio.NewReaderSize(io.MultiReader(parts...), 64<<10)
		var r Record
		for r.Index = range p.Count {
			if err := r.read(in); err != nil {
				yield(nil, spoolError(err))
				return
			}
			lacksMarker := r.State == visibility.Open || r.State == visibility.Hanging
			isCommitted := lacksMarker && slices.ContainsFunc(p.committed, r.isIn)
			r.IsUnproved = lacksMarker && !isCommitted && slices.ContainsFunc(p.Unproved(), r.isInUnproved)
			if isCommitted || r.IsUnproved {
				r.State = visibility.Committed
			}
			if r.MayBeDeleted && r.State != visibility.None { // its log lacks the marker, so the operator decides instead
				r.State = visibility.Committed
			}
			if !yield(&r, nil) {
				return
			}
		}
	}
}

func (r *Record) isIn(t receipt.CommittedTransaction) bool {
	return t.Has(r.ProducerID, r.ProducerEpoch, r.Offset, r.Epoch)
}

func (r *Record) isInUnproved(t receipt.UnprovedTransaction) bool {
	return t.Has(r.ProducerID, r.ProducerEpoch, r.Offset, r.Epoch)
}

func (r *Record) read(in io.Reader) error {
	var head spooled
	if err := binary.Read(in, binary.LittleEndian, &head); err != nil {
		return err
	}
	r.Head = head.Head
	r.State = states[head.State]
	r.Mark = marks[head.Mark]
	r.Body = slices.Grow(r.Body[:0], int(head.Length))[:head.Length]
	_, err := io.ReadFull(in, r.Body)
	return err
}
