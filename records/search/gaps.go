package search

import (
	"errors"
	"fmt"
	"math"

	"kafsck/batch"
	"kafsck/internal/words"
	"kafsck/segment"
)

// Gap is a range of a file in which a search may have missed records. The records of a batch with a wrong CRC are
// tested, but they may not be the ones that were written.
type Gap struct {
	File             string // as it is shown
	Position, Length int64
	// From and To bound the offsets [From, To) that it may hold, by the intact batches around it. Each is -1 if unknown.
	From, To int64
	Why      string // what is wrong with its first frame
	// Limit means that kafsck reached a limit of its own, and Damage that bytes are wrong. Neither is set for the partly
	// written batch that a crash leaves at the end of a log.
	Limit, Damage bool
}

// String names the file, the bytes, the offsets and the cause.
func (g Gap) String() string {
	offsets := ""
	if g.From >= 0 && g.To > g.From {
		offsets = " (within " + words.Offsets(g.From, g.To) + ")"
	} else if g.From >= 0 && g.To < 0 {
		offsets = fmt.Sprintf(" (from offset %d)", g.From)
	}
	if g.Length == 0 {
		return fmt.Sprintf("%s of %s: %s", words.Offsets(g.From, g.To), g.File, g.Why)
	}
	return fmt.Sprintf("%s, %s at position %d%s: %s", g.File, words.ExactBytes(g.Length), g.Position, offsets, g.Why)
}

// Fault says why a search may miss records in the frame, or returns "". Zeros are a fault only where a batch must be.
func (p *Part) Fault() string {
	switch f := p.Frame; {
	case f.Kind == segment.Zeros:
		return "zeros in place of batches"
	case f.Kind == segment.Torn:
		return "a partly written batch"
	case f.Kind == segment.Junk:
		return "bytes that are not a batch"
	case f.Kind == segment.Embedded:
		return "a batch that is not part of the log"
	case p.badMessage || errors.Is(f.Damage, batch.ErrCRC):
		return "the CRC does not match"
	case p.Err != nil:
		return "the records cannot be decoded: " + p.Err.Error()
	}
	return ""
}

// Gaps joins the consecutive faulty frames of a file, and reports those that may hold offsets within its range.
type Gaps struct {
	file   *File
	report func(Gap)
	next   int64 // the offset after the last intact batch; -1 if unknown

	open      Gap // has no Length between gaps
	onlyZeros bool
}

// NewGaps begins a file.
func NewGaps(file *File, report func(Gap)) *Gaps {
	return &Gaps{file: file, report: report, next: file.BaseOffset}
}

// NextOffset returns the offset after the last intact batch, or -1 if that is unknown.
func (g *Gaps) NextOffset() int64 { return g.next }

// Add takes the next frame.
func (g *Gaps) Add(p *Part) {
	f := p.Frame
	why := p.Fault()
	switch {
	case why != "":
		g.extend(p, why)
	case f.Kind == segment.Legacy:
		g.closeBefore(f.Legacy.Offset)
		g.next = f.Legacy.Offset + 1
	default:
		g.closeBefore(f.Batch.BaseOffset)
		g.next = f.Batch.NextOffset()
	}
}

func (g *Gaps) extend(p *Part, why string) {
	f := p.Frame
	if g.open.Length == 0 {
		g.open = Gap{File: g.file.At.File, Position: f.Pos, From: max(g.next, -1), Why: why}
		g.onlyZeros = true
	}
	g.open.Length += f.Len
	g.onlyZeros = g.onlyZeros && f.Kind == segment.Zeros
	isTooLarge := errors.Is(p.Err, batch.ErrTooLarge)
	mayBeTail := f.Kind == segment.Zeros || f.Kind == segment.Torn
	if isTooLarge || errors.Is(f.Damage, segment.ErrBudget) {
		g.open.Limit = true
	}
	if !mayBeTail && (!isTooLarge || f.Damage != nil) {
		g.open.Damage = true
	}
}

// End reports the gap at which the frames ended, if there is one. Zeros after the last offset are preallocated space.
func (g *Gaps) End() {
	switch {
	case g.file.NextBaseOffset > max(g.next, 0):
		g.closeBefore(g.file.NextBaseOffset)
	case !g.onlyZeros:
		g.close(-1)
	}
}

// closeBefore ends a gap after which the log goes on, so that a crash does not explain it.
func (g *Gaps) closeBefore(offset int64) {
	g.open.Damage = g.open.Damage || !g.open.Limit
	g.close(offset)
}

func (g *Gaps) close(to int64) {
	if g.open.Length == 0 {
		return
	}
	gap := g.open
	g.open = Gap{}
	gap.To = max(to, -1)
	if gap.To >= 0 && gap.To < gap.From { // One of the neighbours has a wrong offset.
		gap.From = -1
		gap.To = -1
	}
	last := int64(math.MaxInt64)
	if gap.To >= 0 {
		last = max(gap.To-1, gap.From)
	}
	if g.file.Offsets.Overlaps(gap.From, last) {
		g.report(gap)
	}
}
