package logseek

import (
	"errors"
	"slices"

	"kafsck/batch"
	"kafsck/segment"
)

// Frame is a segment.Frame without its borrowed bytes, so that it can be kept.
type Frame struct {
	segment.Frame
	Order Order
	// Expected is the offset at which the batch should have started. For EpochDrops it is the
	// previous leader epoch.
	Expected int64
}

// Order says how a batch relates to the previous one.
type Order uint8

// The ways in which a batch can follow the previous one.
const (
	InOrder    Order = iota
	AfterGap         // offsets are missing before it
	Overlaps         // it starts below the end of the previous batch
	EpochDrops       // its leader epoch is lower
)

// FrameOf copies a scanned frame, leaving out its bytes.
func FrameOf(raw *segment.Frame) Frame {
	f := Frame{Frame: *raw}
	f.Raw, f.Batch.Raw = nil, nil
	return f
}

// BadCRC reports whether the checksum does not verify.
func (f *Frame) BadCRC() bool { return errors.Is(f.Damage, batch.ErrCRC) }

// IsMessage reports whether the frame is in message format 0 or 1.
func (f *Frame) IsMessage() bool {
	return f.Kind == segment.Legacy || f.Kind == segment.Embedded && f.Batch.Length == 0
}

// InLog reports whether the frame is a batch or a message of this log.
func (f *Frame) InLog() bool { return f.Kind == segment.Batch || f.Kind == segment.Legacy }

// HasHeader is InLog, but also accepts a batch that is embedded in other bytes.
func (f *Frame) HasHeader() bool { return f.InLog() || f.Kind == segment.Embedded }

// Offsets returns the first and the last offset according to the header.
func (f *Frame) Offsets() (first, last int64) {
	if f.IsMessage() {
		return f.Legacy.Offset, f.Legacy.Offset
	}
	return f.Batch.BaseOffset, f.Batch.LastOffset()
}

// nextOffset returns the offset after the frame, or -1.
func (f *Frame) nextOffset() int64 {
	first, last := f.Offsets()
	if !f.InLog() || last < first || last+1 < 0 {
		return -1
	}
	return last + 1
}

// MaxTimestamp returns the largest timestamp in ms, or -1.
func (f *Frame) MaxTimestamp() int64 {
	switch {
	case !f.HasHeader():
		return -1
	case f.IsMessage():
		return f.Legacy.Timestamp
	}
	return f.Batch.MaxTimestamp
}

// Epoch returns the leader epoch, or -1.
func (f *Frame) Epoch() int32 {
	if f.HasHeader() && !f.IsMessage() {
		return f.Batch.PartitionLeaderEpoch
	}
	return -1
}

// setOrder compares f with the end offset and the epoch of the previous batch; -1 means unknown.
func (f *Frame) setOrder(next int64, epoch int32) {
	switch first, _ := f.Offsets(); {
	case !f.InLog() || next < 0:
	case first < next:
		f.Order, f.Expected = Overlaps, next
	case f.Epoch() >= 0 && f.Epoch() < epoch:
		f.Order, f.Expected = EpochDrops, int64(epoch)
	case first > next && !f.IsMessage():
		f.Order, f.Expected = AfterGap, next
	}
}

// Follow sets f.Order by comparing f with the last batch among the frames before it.
func (f *Frame) Follow(before []Frame) {
	for _, b := range slices.Backward(before) {
		if b.InLog() {
			f.setOrder(b.nextOffset(), b.Epoch())
			return
		}
	}
}
