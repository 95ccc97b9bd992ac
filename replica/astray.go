package replica

import (
	"context"
	"math"
	"slices"
)

// maxAstray bounds the batches of one log that are found astray.
const maxAstray = 4096

// place is where a batch begins.
type place struct {
	segment  int
	position int64
}

// settleAstray finds batches whose base offset is too high where their neighbours do not say what it was:
// beside damage, or between the holes of a compacted log. It reads the log again with these set apart.
// Believed, one flipped bit would make all that follows a step back:
//
//	| 0–9 | "4116–4125" | 40–49 | 50–59 |     astray: it has some of the offsets 10–39
//
// That the next batch lies below it is not enough, as that one may be the wrong one. The batch after
// the next, or the name of the next segment, must say so too. Only logs out of order are looked at.
func (l *Log) settleAstray(ctx context.Context) error {
	if l.Ascending && !l.overreaches || l.Swapped { // the output of a cleaner may overlap what it replaces
		return nil
	}
	found := map[place]int64{} // the offset below which each belongs, MaxInt64 unknown
	runs := strayRuns{floor: l.Segments[0].BaseOffset, found: found}
	floor := l.Segments[0].BaseOffset // behind the batches that were believed
	var window []Block
	judge := func() {
		b := &window[0]
		floor = max(floor, l.Segments[b.Segment].BaseOffset)
		if len(found) < maxAstray && l.tooHigh(floor, b, window[1:]) {
			found[place{b.Segment, b.Position}] = math.MaxInt64
		} else {
			floor = max(floor, b.Next())
			if !b.Legacy {
				runs.see(b)
			}
		}
		window = append(window[:0], window[1:]...)
	}
	for b, err := range l.Blocks(math.MinInt64, math.MaxInt64) {
		if err == nil {
			err = ctx.Err()
		}
		if err != nil {
			return err
		}
		if b.Flaws&(BadCRC|Unreadable) != 0 {
			continue
		}
		if b.Legacy { // a wrapper says its last offset alone
			b.Base, b.spanWritten = b.Last, 1
		}
		if window = append(window, b); len(window) == 3 {
			judge()
		}
	}
	for len(window) > 0 {
		judge()
	}
	if len(found) == 0 {
		return nil
	}
	l.astray, l.dense = found, true
	again := l.opt
	again.Progress = nil
	return l.pass(ctx, again)
}

// tooHigh reports whether a batch belongs between floor and the up to two that stand behind it, and says
// otherwise.
func (l *Log) tooHigh(floor int64, b *Block, behind []Block) bool {
	if b.Base <= floor || b.spanWritten < 1 {
		return false
	}
	if len(behind) > 0 && behind[0].Flaws&SuspectBase != 0 { // it may be suspect for not going on from this one
		behind = slices.Clone(behind)
		behind[0].Base, behind[0].Last = behind[0].WrittenBase, addOffset(behind[0].WrittenBase, behind[0].spanWritten-1)
	}
	denies := func(base int64) bool { return base < b.Next() && base >= floor && base-floor >= b.spanWritten }
	if len(behind) > 0 && behind[0].Base == b.Base && behind[0].CRC == b.CRC {
		return false // it is there twice
	}
	if next := b.Segment + 1; next < len(l.Segments) && denies(l.Segments[next].BaseOffset) {
		// Batches that go on from good ones of their segment, and into the next, are an overlap.
		return len(behind) == 0 || behind[0].Base >= floor && (behind[0].Base < b.Next() || floor == l.Segments[b.Segment].BaseOffset)
	}
	if len(behind) == 0 { // no broker appends what does not fit the index, and no cleaner works on the newest segment
		return l.overflows(b) && b.Segment == len(l.Segments)-1 && l.endsIn(floor+1, b.Base)
	}
	return denies(behind[0].Base) && (l.overflows(b) && !l.overflows(&behind[0]) || len(behind) > 1 && denies(behind[1].Base))
}

// overflows reports whether a block's offsets do not fit the index of its segment.
func (l *Log) overflows(b *Block) bool {
	base := l.Segments[b.Segment].BaseOffset
	return b.Last > base && b.Last-base > math.MaxInt32
}

// strays reports whether a block was found astray.
func (l *Log) strays(b *Block) bool {
	_, found := l.astray[place{b.Segment, b.Position}]
	return found
}

// Astray reports whether the block is a batch with a right CRC and a wrong base offset, of which nothing
// tells the right one. Base and Last are the offsets that its neighbours leave open.
func (b *Block) Astray() bool { return b.Flaws&(SuspectBase|Unreadable) == SuspectBase|Unreadable }

// endsAt reports whether the high watermark or the recovery point stands at an offset.
func (l *Log) endsAt(offset int64) bool { return l.endsIn(offset, addOffset(offset, 1)) }

// endsIn is endsAt for any of the offsets [from, to).
func (l *Log) endsIn(from, to int64) bool {
	return slices.ContainsFunc([]*int64{l.HighWatermark, l.RecoveryPoint}, func(at *int64) bool { return at != nil && from <= *at && *at < to })
}
