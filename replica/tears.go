package replica

import (
	"iter"

	"kafsck/replica/anomaly"
	"kafsck/replica/block"
)

// Tear is an incomplete batch at the end of a segment that is not the last one. The offsets [From, To), between
// the last intact batch and the next segment, are missing. They once held records, because Kafka starts each
// segment at the log end offset. Killing a broker cannot cause a tear, since that affects only the last segment.
type Tear struct {
	Segment          int
	Position, Length int64 // of the torn bytes
	From, To         int64
	// Last is true if no batch follows the tear.
	Last bool
}

// Tears finds the segments, other than the last one, that end in an incomplete batch with offsets
// missing after it. It looks only at the anomalies in l.Anomalies.Kept. It returns an error only if
// a segment cannot be read.
func (l *Log) Tears() ([]Tear, error) { return l.TearsIn(l.Blocks) }

// TearsIn is like Tears, but reads blocks through the given function instead of l.Blocks.
func (l *Log) TearsIn(blocks func(from, to int64) iter.Seq2[block.Block, error]) (out []Tear, err error) {
	for _, a := range l.Anomalies.Kept {
		if a.Kind != anomaly.TornTail || a.Segment+1 >= len(l.Segments) {
			continue
		}
		base, next := l.Segments[a.Segment].BaseOffset, l.Segments[a.Segment+1].BaseOffset
		from := base
		for b, err := range blocks(base, next) {
			if err != nil {
				return nil, err
			}
			if b.Segment <= a.Segment {
				from = max(from, b.Next())
			}
		}
		from = max(from, l.LogStartOffset)
		if from >= next {
			continue
		}
		last := true
		for _, err := range blocks(next, l.LogEndOffset) {
			if err != nil {
				return nil, err
			}
			last = false
			break
		}
		out = append(out, Tear{Segment: a.Segment, Position: a.Position, Length: a.Length, From: from, To: next, Last: last})
	}
	return out, nil
}
