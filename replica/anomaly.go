package replica

import (
	"math"
	"slices"

	"kafsck/internal/files/bundle"
	"kafsck/logdir"
	"kafsck/segment"
)

// AnomalyKind names a fact about a log that a sound one does not have.
type AnomalyKind string

// The kinds of anomaly. Whether one is harmless is for the check package to say:
// a torn tail is normal after a kill.
const (
	BadChecksum    AnomalyKind = "bad-crc"
	JunkBytes      AnomalyKind = "junk"
	ZeroHole       AnomalyKind = "zero-hole" // zero bytes with batches behind them
	ZeroTail       AnomalyKind = "zero-tail"
	TornTail       AnomalyKind = "torn-tail"
	EmbeddedBatch  AnomalyKind = "embedded"
	BaseOutOfLine  AnomalyKind = "base-offset-out-of-line"
	EpochOutOfLine AnomalyKind = "epoch-out-of-line"
	Backwards      AnomalyKind = "offsets-backwards"
	Gap            AnomalyKind = "offset-gap"  // inside a segment
	SegmentGap     AnomalyKind = "segment-gap" // between two segments
	BelowSegment   AnomalyKind = "batch-below-segment"
	FormatBack     AnomalyKind = "format-back" // a lower magic than that of the batch before
)

// Anomaly is one such fact with its place.
type Anomaly struct {
	Kind     AnomalyKind
	Segment  int          // index into Log.Segments
	File     *logdir.File // the file concerned; nil: the segment's .log
	Position int64        // byte position of the first byte concerned
	Length   int64        // bytes
	From, To int64        // offsets concerned [From, To), -1 unknown
	Epoch    int32
	Want     string
	Got      string
	Detail   string
}

// maxAnomalies bounds how many anomalies of one kind are kept with their place;
// all are counted. Beyond it the first one of each segment is kept, so that no file looks sound.
const maxAnomalies = 256

// Anomalies collects the anomalies of a log.
type Anomalies struct {
	Kept   []Anomaly           // see maxAnomalies; in file order
	Counts map[AnomalyKind]int // all of them

	lastSegment map[AnomalyKind]int
}

func (a *Anomalies) add(x Anomaly) {
	if a.Counts == nil {
		a.Counts = map[AnomalyKind]int{}
	}
	a.Counts[x.Kind]++
	if a.Counts[x.Kind] < maxAnomalies {
		a.Kept = append(a.Kept, x)
	} else if last, ok := a.lastSegment[x.Kind]; !ok || last != x.Segment {
		if a.lastSegment == nil {
			a.lastSegment = map[AnomalyKind]int{}
		}
		a.Kept, a.lastSegment[x.Kind] = append(a.Kept, x), x.Segment
	}
}

// room reports whether one more anomaly of a kind is kept with its place, and counts it if not:
// then it need not be made.
func (a *Anomalies) room(kind AnomalyKind) bool {
	if a.Counts[kind] < maxAnomalies {
		return true
	}
	a.Counts[kind]++
	return false
}

func holeKind(k segment.FrameKind, atEnd bool) AnomalyKind {
	switch {
	case k == segment.Zeros && atEnd:
		return ZeroTail
	case k == segment.Zeros:
		return ZeroHole
	case k == segment.Torn && atEnd:
		return TornTail
	}
	return JunkBytes
}

// HasFlaws reports whether any block has a flaw.
func (l *Log) HasFlaws() bool {
	if l.summarized() {
		return slices.ContainsFunc(l.collected.stretches, func(s bundle.Stretch) bool { return s.Flawed != 0 })
	}
	return slices.ContainsFunc(l.Fingerprint.windows, func(w Window) bool { return w.Flawed })
}

// AnomaliesIn returns Anomalies.Kept, and after them the gaps and damaged blocks within [from, to)
// that were only counted. The error is a failed read.
func (l *Log) AnomaliesIn(from, to int64) ([]Anomaly, error) {
	counts, out := l.Anomalies.Counts, slices.Clip(l.Anomalies.Kept)
	if max(counts[Gap], counts[BadChecksum], counts[JunkBytes], counts[ZeroHole]) <= maxAnomalies {
		return out, nil
	}
	add := func(kind AnomalyKind, b *Block, from, to int64) {
		if !slices.ContainsFunc(l.Anomalies.Kept, func(a Anomaly) bool {
			return a.Segment == b.Segment && a.Position == b.Position && a.To == to && a.File == nil
		}) {
			out = append(out, Anomaly{Kind: kind, Segment: b.Segment, Position: b.Position, From: from, To: to, Epoch: b.Epoch})
		}
	}
	next := max(from, l.first.Base)
	for b, err := range l.Blocks(from, math.MaxInt64) {
		if err != nil || next >= to {
			return out, err
		}
		if b.Base > next {
			add(Gap, &b, next, b.Base)
		}
		if b.Flaws&BadCRC != 0 {
			add(BadChecksum, &b, b.Base, b.Next())
		} else if b.Flaws == Unreadable {
			add(JunkBytes, &b, b.Base, b.Next())
		}
		next = max(next, b.Next())
	}
	return out, nil
}
