package segment

import (
	"errors"
	"fmt"
	"io/fs"

	"kafsck/batch"
)

// FrameKind says what a frame is.
type FrameKind uint8

const (
	// Batch is a record batch of magic 2 (3 and above are read like it, as Kafka does).
	Batch FrameKind = iota
	// Legacy is one message of magic 0 or 1; a compressed wrapper is one message.
	Legacy
	// Zeros is a run of zero bytes where a header should be: the preallocated or unflushed end of the file, or a hole.
	// It does not cover zeros inside a batch. It may include up to 11 zero bytes of a damaged header after it.
	Zeros
	// Torn is an incomplete end of the file. It is a header that claims more bytes than remain, with no batch after it,
	// or at most 17 bytes, which Kafka ignores.
	Torn
	// Junk is the bytes between the place where the chain broke and the place where it continues.
	Junk
	// Embedded is a batch with a valid CRC that the search found, but that cannot be part of the log: its offsets do
	// not fit, or it is inside a damaged batch.
	Embedded
)

var kindNames = [...]string{"batch", "legacy", "zeros", "torn", "junk", "embedded"}

// String returns the kind's name in lower case.
func (k FrameKind) String() string {
	if int(k) < len(kindNames) {
		return kindNames[k]
	}
	return fmt.Sprintf("kind(%d)", uint8(k))
}

// Frame is a range of the file. The frames of one scan cover it without gaps or overlaps.
type Frame struct {
	Kind     FrameKind
	Pos, Len int64 // bytes in the file, [Pos, Pos+Len)

	// Claimed is the size in bytes, 12 + length field, that the header at Pos claims, as Kafka would read it. It
	// differs from Len where the length is damaged or the batch torn, and may be negative. 0 for Zeros, and where no
	// header was expected (Junk after other Junk) or fewer than 12 bytes are left.
	Claimed int64

	// Batch is set for Batch and, unless it is a message, Embedded. Header.Length is what
	// the bytes say, right or not. Raw is the whole frame, or nil if it is larger than MaxRaw.
	Batch batch.View
	// Legacy is set for Legacy, and for an Embedded message: then Batch.Raw is nil.
	Legacy batch.LegacyHeader
	// Raw is the whole frame for Batch, Embedded and Legacy (nil above MaxRaw), nil for
	// the other kinds. Borrowed until the next step of the iteration.
	Raw []byte

	// Damage is nil or a *batch.Error; its Pos counts from the frame's first byte.
	//
	//	Batch     ErrCRC     the CRC does not verify
	//	          ErrLength  it verifies over Len bytes, not over Claimed: only the length is damaged
	//	          ErrMagic   it verifies as magic 2, but the magic byte is another one
	//	Legacy    ErrCRC
	//	Torn      ErrLength
	//	Junk      what was wrong with the header at Pos: ErrLength, ErrCRC or ErrMagic; ErrNoBatch
	//	          where none was expected; ErrBudget
	//	Zeros, Embedded: nil
	Damage error
}

// End is the position after the frame.
func (f *Frame) End() int64 { return f.Pos + f.Len }

var (
	// ErrNoBatch means that there is no plausible header at this position.
	ErrNoBatch = errors.New("no batch")
	// ErrBudget means that the search for the next batch was abandoned, because it would have read the file too often.
	// The frame may contain intact batches.
	ErrBudget = errors.New("the search reached its limit")
)

// ReadError is a failed read: nothing is known about the bytes. It is never damage and
// never wraps a sentinel of package batch or of this one.
type ReadError struct {
	Path     string // empty if the reader has no name; Scan does not know it
	Op       string // "read", "open"
	Pos, Len int64  // the bytes that could not be read; Len may be larger than what failed
	// Err is what the reader said, or io.ErrUnexpectedEOF if the file is shorter than its
	// size said: it was cut while it was read.
	Err error
}

func (e *ReadError) Error() string {
	name := e.Path
	if name != "" {
		name += ": "
	}
	if e.Op != "read" {
		return fmt.Sprintf("%s%s: %v", name, e.Op, e.Err)
	}
	return fmt.Sprintf("%s%s %d bytes at position %d: %v", name, e.Op, e.Len, e.Pos, e.Err)
}

func (e *ReadError) Unwrap() error { return e.Err }

// PlainCause removes the paths from an error that will be reported with the path that the user knows. The paths inside
// the error are relative to the opened tree.
func PlainCause(err error) error {
	if re, ok := errors.AsType[*ReadError](err); ok {
		plain := *re
		plain.Path, plain.Err = "", PlainCause(re.Err)
		return &plain
	}
	if pe, ok := errors.AsType[*fs.PathError](err); ok {
		if pe.Op == "read" {
			return pe.Err
		}
		return fmt.Errorf("%s: %w", pe.Op, pe.Err)
	}
	return err
}
