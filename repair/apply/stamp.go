package apply

import (
	"encoding/binary"
	"hash/crc32"
	"io"

	"kafsck/batch"
	"kafsck/repair/plan"
)

// Positions in the header of a batch. The CRC covers the producer id, but not the leader epoch.
const (
	lengthAt   = 8
	epochAt    = batch.LogOverhead
	magicAt    = 16
	crcAt      = 17
	producerAt = 43
	stampedTo  = producerAt + 8
)

// stamper changes the headers of a piece's batches while its bytes are read in order.
type stamper struct {
	plan.Stamp
	next, end int64 // positions in the input: of the next batch, and of the end of the piece
}

// newStamper returns nil if there is no stamp.
func newStamper(stamp *plan.Stamp, p plan.Piece) *stamper {
	if stamp == nil {
		return nil
	}
	return &stamper{*stamp, p.Position, p.Position + p.Length}
}

// stamp changes the headers in b, which holds the bytes of input from position at on. A header that does not
// lie entirely in b is read from input. Messages of formats 0 and 1 have neither field, and stay as they are.
func (s *stamper) stamp(input io.ReaderAt, b []byte, at int64) error {
	end := min(at+int64(len(b)), s.end)
	var buffer [stampedTo]byte
	for s.next < end {
		header := buffer[:min(stampedTo, s.end-s.next)]
		if s.next >= at && s.next+int64(len(header)) <= end {
			copy(header, b[s.next-at:])
		} else if err := readFull(input, header, s.next); err != nil {
			return err
		}
		size := batch.LogOverhead + int64(binary.BigEndian.Uint32(buffer[lengthAt:]))
		isBatchHeader := len(header) == stampedTo && header[magicAt] >= 2
		hasValidSize := size >= stampedTo && size <= s.end-s.next
		if isBatchHeader && hasValidSize {
			s.change(header, size)
			copy(b[max(s.next-at, 0):end-at], header[max(at-s.next, 0):])
			if s.next+stampedTo > end {
				break // the rest of this header is in the next chunk
			}
		}
		s.next += size
	}
	return nil
}

// change rewrites the header of a batch of some size.
func (s *stamper) change(header []byte, size int64) {
	be := binary.BigEndian
	be.PutUint32(header[epochAt:], uint32(s.LeaderEpoch))
	id := int64(be.Uint64(header[producerAt:]))
	if id < 0 || s.AddToProducerID == 0 {
		return
	}
	be.PutUint64(header[producerAt:], uint64(id+s.AddToProducerID))
	// A CRC is linear, so the new one follows from the old one and the bits that changed. That needs none of the
	// records, and a batch that failed its CRC still does.
	changed := be.AppendUint64(nil, uint64(id^(id+s.AddToProducerID)))
	crc := crc32.Update(^uint32(0), castagnoli, changed) // this start value cancels the inversion that Update applies
	for left := size - stampedTo; left > 0; left -= int64(len(zeros)) {
		crc = crc32.Update(crc, castagnoli, zeros[:min(left, int64(len(zeros)))])
	}
	be.PutUint32(header[crcAt:], be.Uint32(header[crcAt:])^^crc)
}

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
	zeros      [16 << 10]byte
)
