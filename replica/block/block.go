package block

import (
	"math"

	"kafsck/batch"
	"kafsck/logdir"
)

// Flaw is a set of bits that says what is wrong with a block.
type Flaw uint8

const (
	// BadCRC means that the stored CRC does not match the bytes.
	BadCRC Flaw = 1 << iota
	// Unreadable means that the bytes are not a batch. The block gets the offsets that are missing between the
	// batches before and after it.
	Unreadable
	// SuspectBase means that the base offset, which the CRC does not cover, contradicts the batches on both sides.
	// Base and Last hold the corrected offsets. Block.Astray describes the combination with Unreadable.
	SuspectBase
	// SuspectEpoch means that the leader epoch, which the CRC does not cover, contradicts the neighbouring batches
	// and that nothing else confirms it. Epoch holds the corrected value.
	SuspectEpoch
	// Misplaced means that earlier blocks of the log already have some of this block's offsets.
	Misplaced
)

// Block describes one batch, one message of format 0 or 1, or one run of unreadable bytes. It holds enough to
// compare logs without their records, and does not refer to the read buffer.
type Block struct {
	Base, Last int64 // both inclusive; corrected if SuspectBase is set
	Epoch      int32 // leader epoch, -1 if unknown; corrected if SuspectEpoch is set
	Flaws      Flaw

	WrittenBase   int64 // the base offset in the header, before any correction
	WrittenEpoch  int32
	CRC           uint32 // as stored in the header
	Codec         batch.Codec
	Attributes    batch.Attributes // for formats 0 and 1, only the codec and the timestamp type
	Records       int32            // record count of the header; -1 unknown
	MaxTimestamp  int64            // ms since 1970; -1 if there is none
	ProducerID    int64            // -1 if there is none
	ProducerEpoch int16
	BaseSequence  int32
	Legacy        bool // message format 0 or 1
	Magic         int8 // the message format, 0 to 2
	// Summary marks a block that represents many batches. Log.Blocks never returns such a block.
	Summary bool

	spanWritten int64 // number of offsets according to the header

	Segment  int   // index into Log.Segments
	Position int64 // byte position in that segment's file
	Length   int64 // in bytes
}

// Next returns the exclusive end offset.
func (b *Block) Next() int64 { return b.Last + 1 }

// Whole reports whether the block's records are intact and in the right place. A corrected base offset or leader
// epoch does not affect the records.
func (b *Block) Whole() bool { return b.Flaws&(BadCRC|Unreadable|Misplaced) == 0 }

// SameRecords reports whether two intact blocks have the same offsets, length and CRC. Their leader epochs may
// differ.
func (b *Block) SameRecords(o *Block) bool {
	return b.Whole() && o.Whole() && b.Base == o.Base && b.Last == o.Last && b.CRC == o.CRC && b.Length == o.Length && !b.Summary
}

// Same reports whether two blocks are the same batch, epoch included, and
// neither has a flaw.
func (b *Block) Same(o *Block) bool {
	return b.Flaws == 0 && o.Flaws == 0 && b.Epoch == o.Epoch && b.SameRecords(o)
}

// Control reports whether the block is a control batch.
func (b *Block) Control() bool { return !b.Legacy && b.Attributes.Control() }

// LastSequence returns the sequence number of the last record, -1 without one.
func (b *Block) LastSequence() int32 {
	if b.BaseSequence < 0 {
		return -1
	}
	return batch.IncrementSequence(b.BaseSequence, int32(b.Last-b.Base))
}

// WrittenSpan returns the number of offsets according to the header.
func (b *Block) WrittenSpan() int64 { return b.spanWritten }

// SetWrittenSpan sets the value that b.WrittenSpan returns. It is a function rather than a method so that it
// stays out of the public API.
func SetWrittenSpan(b *Block, offsets int64) { b.spanWritten = offsets }

// Astray reports whether the block is a batch with a valid CRC whose base offset is wrong and cannot be
// reconstructed. Base and Last are then the offsets that are missing between its neighbours.
func (b *Block) Astray() bool { return b.Flaws&(SuspectBase|Unreadable) == SuspectBase|Unreadable }

// FromHeader overwrites b with the fields of a batch header. The caller sets the segment, position and length.
func FromHeader(b *Block, h *batch.Header) {
	*b = Block{
		Base: h.BaseOffset, Last: AddOffset(h.BaseOffset, int64(h.LastOffsetDelta)), Epoch: h.PartitionLeaderEpoch,
		WrittenBase: h.BaseOffset, WrittenEpoch: h.PartitionLeaderEpoch, spanWritten: int64(h.LastOffsetDelta) + 1,
		CRC: h.CRC, Codec: h.Attributes.Codec(), Attributes: h.Attributes, Records: h.RecordCount, MaxTimestamp: h.MaxTimestamp,
		ProducerID: h.ProducerID, ProducerEpoch: h.ProducerEpoch, BaseSequence: h.BaseSequence, Magic: h.Magic,
	}
}

// FromUnread returns the summary block for a range that a quick read skipped.
func FromUnread(u *logdir.UnreadRange) Block {
	return Block{Summary: true, Base: u.From, Last: u.To - 1, Epoch: u.Epoch, WrittenBase: u.From, WrittenEpoch: u.Epoch, spanWritten: u.To - u.From, Magic: 2,
		Records: -1, MaxTimestamp: -1, ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1, Segment: u.Segment, Position: u.Position, Length: u.Length}
}

// AddOffset adds delta to an offset that may be damaged. The result saturates instead of overflowing, and
// leaves room to add 1 for an end offset.
func AddOffset(base, delta int64) int64 {
	if delta > 0 && base > math.MaxInt64-1-delta {
		return math.MaxInt64 - 1
	}
	if delta < 0 && base < math.MinInt64-delta {
		return math.MinInt64
	}
	return base + delta
}

// LastOffset returns the last offset of a batch, computed with AddOffset.
func LastOffset(h *batch.Header) int64 { return AddOffset(h.BaseOffset, int64(h.LastOffsetDelta)) }
