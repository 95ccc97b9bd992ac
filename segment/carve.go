package segment

import (
	"context"
	"io"
	"iter"

	"kafsck/batch"
)

// CarveOptions configure Carve.
type CarveOptions struct {
	// Size is the number of bytes. If it is negative, Carve reads until the end of the input.
	Size int64
	// Tee receives all bytes in order, so that they can be hashed in the same pass. Unreadable bytes are given as
	// zeros. It runs concurrently with the search, and must not keep b.
	Tee func(b []byte)
	// Progress is called with the number of further bytes that were searched.
	Progress func(n int64)
	// Stats, if not nil, is filled in by the end.
	Stats *CarveStats

	// Hole, if not nil, returns the end of the sparse hole that contains a position, or the position itself if it knows
	// of none. Long holes are then skipped without reading them. It needs Size.
	Hole func(pos int64) (end int64)

	reach int // tests: the largest batch in memory, in place of carveReach
}

// CarveStats is what a search has cost, and what it left out.
type CarveStats struct {
	Bytes int64 // searched
	Read  int64 // bytes requested from the reader, including retries; at most about 4 times the file
	Zeros int64 // bytes in long runs of zeros, holes too
	Holes int64 // bytes in holes, which were not read
	// Unread bytes could not be read.
	Unread int64
	// Untested counts the possible headers whose batch was too large for memory and whose CRC was not computed, because
	// that would have read the file too often. They may be intact batches. FirstUntested is the position of the first.
	Untested      int64
	FirstUntested int64
}

// CarvedKind says what Carve found.
type CarvedKind uint8

const (
	// CarvedBatch is a batch of magic 2 with a valid CRC.
	CarvedBatch CarvedKind = iota
	// CarvedMessage is a message of magic 0 or 1 with a valid CRC, whose key and value add up to its length.
	CarvedMessage
	// CarvedDamaged is a batch with an invalid CRC, whose offset and length connect two intact batches. It is reported
	// just before the second of them.
	CarvedDamaged
	// CarvedUnread are bytes that could not be read. Nothing is known of them.
	CarvedUnread
)

// Carved is one thing that Carve found.
type Carved struct {
	Kind     CarvedKind
	Pos, Len int64 // bytes, [Pos, Pos+Len)

	Header batch.Header       // for CarvedBatch and CarvedDamaged
	Legacy batch.LegacyHeader // CarvedMessage
	// Raw is the whole batch or message, borrowed until the next step; nil where it is larger
	// than 4 MiB.
	Raw []byte

	// Outer is the position of a damaged batch or message whose length covers these bytes, or -1. Embedded is set if
	// that length is confirmed, so that this batch is only the value of a record, and not part of the log. With an
	// Outer but without Embedded, the damaged batch seems to end before this one.
	Outer    int64
	Embedded bool
	// Lone is set for a message that has no neighbouring message and contains none. A CRC over so few bytes proves
	// little.
	Lone bool
	// Loose is set if the base offset and the leader epoch may be wrong. No CRC covers them, they lie before a sector
	// boundary and so may belong to another file's block, and neither neighbouring batch confirms the offset.
	Loose bool
	// Err of CarvedUnread is a *ReadError.
	Err error
}

// End is the position after it.
func (c *Carved) End() int64 { return c.Pos + c.Len }

// Carve finds the record batches in arbitrary bytes, such as a disk image, a swap partition or an unknown file.
// Positions are those in r.
//
//	0         4096      8192           12288                      size
//	+---------+---------+---------+----+----+---------+ - - - - - +---
//	| ext4 …  |0000|batch|batch|ba| of another file |zeros … | batch|…
//	+---------+---------+---------+----+----+---------+ - - - - - +---
//	               ^sound ^sound ^torn: its length reaches over      ^sound
//	                              bytes that are not its own
//
// A batch counts if every header field has a value that Kafka could have written, and its CRC-32C is valid for the
// length that it claims. In random bytes, about one position in 2⁷⁰ passes. In a message of magic 0 or 1, the key and
// value must also add up to the length. The base offset and the leader epoch are outside the CRC; see Carved.Loose. The
// inside of an intact batch is not searched, because a record's value may hold an entire segment.
//
//	sound outer    |hdr| record | record: value = |batch|batch| | record |     one batch, nothing inside
//	damaged outer  |hdr| record | record: value = |batch|batch| | reco X |next  2 × embedded, damaged, next
//	torn outer     |hdr| record | re|… other file's block …|batch|batch|…      data: the claim does not hold
//
// A batch inside a damaged batch counts as embedded if one of the damaged batch's records encloses it. It also does if
// the damaged batch's length leads to the end of the file, to zeros, or to a header that continues its offsets. It does
// not if an intact batch crosses that end. A header that directly follows an intact batch and continues its offsets
// counts as a damaged batch, whatever else is wrong with it.
//
// # Cost
//
// The bytes are read once, in order, 4 MiB ahead. Batches of up to 4 MiB are checked in memory;
// larger ones by reading ahead, which happens to at most twice the file. Where many headers do not
// verify, their CRCs come from those of the window's prefixes,
//
//	CRC(s … e) = CRC(0 … e) xor CRC(0 … s) · x^(8(e-s))    mod the polynomial
//
// so that a file in which every position looks like a header costs a constant time a byte. Memory
// is 16 MiB.
//
// Damage to the medium does not end the search: unreadable bytes are yielded as CarvedUnread and
// passed over, 4 KiB at a time. A non-nil error is that of ctx, and comes last.
func Carve(ctx context.Context, r io.ReaderAt, opt CarveOptions) iter.Seq2[*Carved, error] {
	return func(yield func(*Carved, error) bool) {
		c := newCarver(ctx, r, opt)
		defer c.w.settle()
		if err := c.run(yield); err != nil {
			yield(nil, err)
		}
		if opt.Stats != nil {
			*opt.Stats = c.stats
		}
	}
}
