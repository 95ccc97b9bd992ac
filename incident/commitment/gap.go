package commitment

import (
	"fmt"
	"slices"
)

// EpochSpan is offsets [From, To) of one leader epoch.
type EpochSpan struct {
	Span
	Epoch int32
}

// GapBelowWatermark uses the high watermark of a live log as evidence for holes in that same log. Its
// leader-epoch-checkpoint says in which epoch the missing offsets were written. An epoch has one leader, which gives
// each offset to one record. A record with the same offset and epoch is therefore the missing one, and it was committed
// if it lies below the watermark.
//
// As with [HighWatermark], the file proves nothing about epochs that began after it was written.
type GapBelowWatermark struct {
	Broker int32
	Value  int64
	Source string
	Gaps   []EpochSpan
	FileTime
}

// Cuts implements Witness.
func (w *GapBelowWatermark) Cuts(from, to int64) []int64 {
	out := appendInside(nil, from, to, w.Value)
	for _, g := range w.Gaps {
		out = appendInside(out, from, to, g.From, g.To)
	}
	return out
}

// Testify implements Witness.
func (w *GapBelowWatermark) Testify(p *Piece) (Evidence, bool) {
	if p.Epoch < 0 || p.To > w.Value || !slices.ContainsFunc(w.Gaps, func(g EpochSpan) bool { return g.Epoch == p.Epoch && g.From <= p.From && p.To <= g.To }) {
		return Evidence{}, false
	}
	if w.before(p.Epoch) {
		return Evidence{}, false
	}
	claim := fmt.Sprintf("broker %d once had these records: its checkpointed high watermark is %d, and its leader-epoch-checkpoint has their epochs at these offsets", w.Broker, w.Value)
	if !w.Dated {
		claim += " (it is unknown when the high watermark was written)"
	}
	return Evidence{Kind: HighWatermarkKind, Says: Yes, Claim: claim, Source: w.Source}, true
}
