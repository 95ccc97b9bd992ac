package replica

import "iter"

// Tear is a batch that was not written to its end at the end of a segment with later ones, and the
// offsets [From, To) that are gone with it: they lie between the last batch before the tear and
// the base offset of the next segment. Kafka rolls to the next segment at the log end, so
// records stood there once; and a kill tears the last segment only.
type Tear struct {
	Segment          int
	Position, Length int64 // of the torn bytes
	From, To         int64
	// Last: no batch stands behind the tear.
	Last bool
}

// Tears lists the tears of the log, at most as many as its anomalies are kept. An error is a failed read.
func (l *Log) Tears() ([]Tear, error) { return l.TearsIn(l.Blocks) }

// TearsIn is Tears with another source for the log's blocks.
func (l *Log) TearsIn(blocks func(from, to int64) iter.Seq2[Block, error]) ([]Tear, error) {
	var out []Tear
	for _, a := range l.Anomalies.Kept {
		if a.Kind != TornTail || a.Segment+1 >= len(l.Segments) {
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
