package walk

import (
	"errors"
	"fmt"
	"math"

	"kafsck/batch"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
	"kafsck/replica/headers"
	"kafsck/segment"
)

// hole is a range of bytes in a segment that is not a batch.
type hole struct {
	segment          int
	position, length int64
	kind             segment.FrameKind
}

// addFrame turns a frame into a block or a hole. Like the other functions in this file that return a bool,
// it returns false if the walk should stop.
func (w *Walker) addFrame(f *segment.Frame) bool {
	b := &w.incoming
	switch f.Kind {
	case segment.Batch:
		block.FromHeader(b, &f.Batch.Header)
	case segment.Legacy:
		w.fromLegacy(b, f)
	case segment.Embedded:
		w.report(anomaly.Anomaly{Kind: anomaly.EmbeddedBatch, Segment: w.seg, Position: f.Pos, Length: f.Len, From: -1, To: -1,
			Detail: "this intact batch lies inside damaged bytes and is not part of the log"})
		fallthrough
	default:
		w.holes = append(w.holes, hole{w.seg, f.Pos, f.Len, f.Kind})
		return true
	}
	b.Segment, b.Position, b.Length = w.seg, f.Pos, f.Len
	if f.Damage != nil {
		// A broker cannot read past a wrong length or magic byte, so those count as a bad CRC. The offsets in
		// the header may still be right.
		b.Flaws |= block.BadCRC
		if !errors.Is(f.Damage, batch.ErrCRC) && !errors.Is(f.Damage, batch.ErrLength) && !errors.Is(f.Damage, batch.ErrMagic) {
			b.Flaws |= block.Unreadable
		}
	}
	return w.push(b)
}

// push corrects and emits the pending block, now that its successor is known. The successor then becomes the
// pending block. next is nil at the end of the log.
func (w *Walker) push(next *block.Block) bool {
	if w.hasPending {
		w.Corrector.Correct(&w.pending, headers.Neighbours{PrevEnd: w.prevEnd, PrevEpoch: w.prevEpoch, Next: next, Adjacent: next != nil && len(w.holes) == 0})
		if !w.emitPending() {
			return false
		}
	}
	if !w.emitHoles(next) {
		return false
	}
	if w.hasPending = next != nil; !w.hasPending {
		return true
	}
	w.pending = *next
	if w.needsNoCorrection(next) {
		w.hasPending = false
		return w.emitPending()
	}
	return true
}

// needsNoCorrection reports whether a block can be emitted without waiting for its successor.
func (w *Walker) needsNoCorrection(b *block.Block) bool {
	continues := b.WrittenBase == w.prevEnd && b.WrittenEpoch == w.prevEpoch && w.prevEpoch >= 0
	validOffsets := b.WrittenSpan() > 0 && b.WrittenBase <= math.MaxInt64-1-b.WrittenSpan()
	intactBatch := b.Flaws == 0 && !b.Legacy
	return continues && validOffsets && intactBatch && !w.correctsEveryBatch()
}

// emitPending reports the flaws of the pending block and passes it on.
func (w *Walker) emitPending() bool {
	b := &w.pending
	if w.prevEnd >= 0 && b.Base < w.prevEnd && b.Flaws&block.Unreadable == 0 {
		b.Flaws |= block.Misplaced
	}
	if w.Anomalies != nil && b.Flaws != 0 {
		ReportFlaws(b, w.Anomalies.Add)
	}
	if b.Flaws&block.Unreadable != 0 && b.Last < b.Base {
		return true // no offsets are missing here, so the bytes are only an anomaly and not a block
	}
	if b.Whole() {
		if b.Magic < w.prevMagic {
			w.report(anomaly.Anomaly{Kind: anomaly.FormatBack, Segment: b.Segment, Position: b.Position, Length: b.Length, From: b.Base, To: b.Next(), Epoch: -1,
				Want: fmt.Sprintf("format %d or above", w.prevMagic), Got: fmt.Sprintf("format %d", b.Magic)})
		}
		w.prevMagic = b.Magic
	}
	return w.emit(b)
}

func (w *Walker) emit(b *block.Block) bool {
	if w.Counter != nil {
		w.Counter.Block(b, w.prevEnd, w.prevEpoch)
	}
	w.prevEnd = max(w.prevEnd, b.Next())
	if b.Whole() {
		w.prevEpoch = b.Epoch
	}
	return w.yield(b)
}

// emitHoles reports the holes before next. If offsets are missing there, it emits one unreadable block for them.
func (w *Walker) emitHoles(next *block.Block) bool {
	if len(w.holes) == 0 {
		return true
	}
	holes, first := w.holes, w.holes[0]
	w.holes = nil
	from, to := int64(-1), int64(-1)
	nextIsReliable := next != nil && next.Flaws == 0 && !w.Corrector.IsAstray(next)
	if nextIsReliable && w.prevEnd >= 0 && next.WrittenBase > w.prevEnd {
		from, to = w.prevEnd, next.WrittenBase
	}
	var length int64
	for _, h := range holes {
		if h.segment == first.segment {
			length += h.length
		}
		if h.kind != segment.Embedded {
			w.report(anomaly.Anomaly{Kind: holeKind(h.kind, next == nil), Segment: h.segment, Position: h.position, Length: h.length, From: from, To: to})
		}
	}
	if from < 0 {
		return true
	}
	w.holeBlock = block.Block{Base: from, Last: to - 1, Epoch: -1, WrittenBase: from, WrittenEpoch: -1, Flaws: block.Unreadable,
		Records: -1, MaxTimestamp: -1, ProducerID: -1, BaseSequence: -1, Segment: first.segment, Position: first.position, Length: length}
	return w.emit(&w.holeBlock)
}

func holeKind(k segment.FrameKind, atLogEnd bool) anomaly.Kind {
	switch {
	case k == segment.Zeros && atLogEnd:
		return anomaly.ZeroTail
	case k == segment.Zeros:
		return anomaly.ZeroHole
	case k == segment.Torn && atLogEnd:
		return anomaly.TornTail
	}
	return anomaly.JunkBytes
}

// ReportFlaws calls report with an anomaly for each of these flaws of a block: BadCRC, SuspectBase and SuspectEpoch.
func ReportFlaws(b *block.Block, report func(anomaly.Anomaly)) {
	add := func(kind anomaly.Kind, want, got string) {
		a := anomaly.Anomaly{Kind: kind, Segment: b.Segment, Position: b.Position, Length: b.Length, From: b.Base, To: b.Next(), Epoch: b.Epoch, Want: want, Got: got}
		if b.Last < b.Base {
			a.From, a.To = -1, -1
		}
		report(a)
	}
	if b.Flaws&block.BadCRC != 0 {
		add(anomaly.BadChecksum, "", fmt.Sprintf("stored 0x%08x", b.CRC))
	}
	if b.Flaws&block.SuspectBase != 0 {
		want := fmt.Sprint(b.Base)
		if b.Astray() {
			want += " or slightly higher"
		}
		add(anomaly.BaseOutOfLine, want, fmt.Sprint(b.WrittenBase))
	}
	if b.Flaws&block.SuspectEpoch != 0 {
		add(anomaly.EpochOutOfLine, fmt.Sprint(b.Epoch), fmt.Sprint(b.WrittenEpoch))
	}
}

// legacyAttributes are the attribute bits that all message formats share: the codec and the timestamp type.
const legacyAttributes = 0x0f

// fromLegacy overwrites b with the fields of a message of format 0 or 1.
//
// A compressed message stores only the offset of its last record. To avoid decompressing it, the block is
// assumed to start where the previous one ended. After damage that offset is unreliable, and the message is
// decompressed after all.
func (w *Walker) fromLegacy(b *block.Block, f *segment.Frame) {
	h := &f.Legacy
	base := h.Offset
	if h.Codec() != batch.None {
		if next := w.expectedOffset(); next >= 0 && next <= h.Offset {
			base = next
		}
		afterDamage := len(w.holes) > 0 || w.hasPending && (w.pending.Flaws != 0 || w.Corrector.IsAstray(&w.pending))
		if f.Damage == nil && afterDamage {
			base = min(firstInnerOffset(f.Raw, h.Offset), h.Offset)
		}
	}
	*b = block.Block{
		Base: base, Last: h.Offset, Epoch: -1, WrittenBase: base, WrittenEpoch: -1,
		CRC: h.CRC, Codec: h.Codec(), Records: -1, MaxTimestamp: h.Timestamp, ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1, Legacy: true,
		Magic: h.Magic, Attributes: batch.Attributes(h.Attributes) & legacyAttributes,
	}
	block.SetWrittenSpan(b, h.Offset-base+1)
}

// maxInnerBytes limits how much firstInnerOffset decompresses.
const maxInnerBytes = 8 << 20

// firstInnerOffset returns the offset of the first record in a compressed message, or fallback if the
// message cannot be decompressed.
func firstInnerOffset(raw []byte, fallback int64) int64 {
	for r, err := range batch.LegacyRecords(raw, batch.NewDecompressor(maxInnerBytes)) {
		if err == nil {
			return r.Offset
		}
		break
	}
	return fallback
}
