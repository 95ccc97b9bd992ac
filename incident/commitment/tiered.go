package commitment

import "fmt"

// Tiered uses the segments in the remote tier as evidence. Kafka copies a segment only if it lies below the last stable
// offset (RemoteLogManager), so its records were committed.
type Tiered struct {
	Segments []TieredSegment
}

// TieredSegment is a run of offsets of one leader epoch inside a segment whose copy was
// finished.
type TieredSegment struct {
	From, To int64 // offsets [From, To)
	Epoch    int32
	ID       string // remote segment id
	Source   string
}

// Cuts implements Witness.
func (w *Tiered) Cuts(from, to int64) (out []int64) {
	for _, s := range w.Segments {
		out = appendInside(out, from, to, s.From, s.To)
	}
	return out
}

// Testify implements Witness.
func (w *Tiered) Testify(p *Piece) (Evidence, bool) {
	for _, s := range w.Segments {
		if s.Epoch == p.Epoch && s.From <= p.From && p.To <= s.To {
			return Evidence{Kind: TieredKind, Says: Yes, Source: s.Source,
				Claim: fmt.Sprintf("remote segment %s has these offsets in epoch %d, and only committed records are copied to the remote tier", s.ID, s.Epoch)}, true
		}
	}
	return Evidence{}, false
}
