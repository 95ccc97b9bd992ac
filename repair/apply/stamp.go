package apply

import (
	"encoding/binary"
	"io"

	"kafsck/batch"
	"kafsck/repair"
)

// The leader epoch and the magic byte follow the length of a batch. No CRC covers them.
const (
	epochAt = batch.LogOverhead
	magicAt = epochAt + 4
)

// stamper gives the batches of a piece another leader epoch while its bytes are read in order.
type stamper struct {
	epoch     [4]byte
	next, end int64 // positions in the input: of the next batch, and of the end of the piece
}

// newStamper returns nil for an edit that copies its batches unchanged.
func newStamper(e *repair.Edit) *stamper {
	if e == nil || e.LeaderEpoch == nil {
		return nil
	}
	p := e.Pieces[0]
	s := &stamper{next: p.Position, end: p.Position + p.Length}
	binary.BigEndian.PutUint32(s.epoch[:], uint32(*e.LeaderEpoch))
	return s
}

// stamp changes the epochs in b, which holds the bytes of input from position at on. A header that does not
// lie entirely in b is read from input. Messages of formats 0 and 1 have no epoch and stay as they are.
func (s *stamper) stamp(input io.ReaderAt, b []byte, at int64) error {
	end := min(at+int64(len(b)), s.end)
	var header [magicAt + 1]byte
	for s.next+epochAt < end {
		if s.next >= at && s.next+magicAt < end {
			copy(header[:], b[s.next-at:])
		} else if err := readFull(input, header[:], s.next); err != nil {
			return err
		}
		field := s.next + epochAt - at
		if header[magicAt] >= 2 {
			copy(b[max(field, 0):end-at], s.epoch[max(-field, 0):])
		}
		if s.next+magicAt > end {
			break // the rest of the field is in the next chunk
		}
		s.next += batch.LogOverhead + int64(binary.BigEndian.Uint32(header[epochAt-4:]))
	}
	return nil
}
