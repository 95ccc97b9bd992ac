package anomaly

import (
	"slices"

	"kafsck/batch"
	"kafsck/logdir"
	"kafsck/replica/block"
)

// Kind names one way in which a log differs from an intact one.
type Kind string

// The kinds of anomaly in a .log file. The check package decides which are harmless: a torn tail, for example, is
// normal after a broker was killed.
const (
	BadChecksum    Kind = "bad-crc"
	JunkBytes      Kind = "junk"
	ZeroHole       Kind = "zero-hole" // zero bytes that are followed by batches
	ZeroTail       Kind = "zero-tail"
	TornTail       Kind = "torn-tail"
	EmbeddedBatch  Kind = "embedded"
	BaseOutOfLine  Kind = "base-offset-out-of-line"
	EpochOutOfLine Kind = "epoch-out-of-line"
	Backwards      Kind = "offsets-backwards"
	Gap            Kind = "offset-gap"  // inside a segment
	SegmentGap     Kind = "segment-gap" // between two segments
	BelowSegment   Kind = "batch-below-segment"
	FormatBack     Kind = "format-back" // a batch has a lower message format than the batch before it
)

// Anomaly describes one problem in a log and says where it is.
type Anomaly struct {
	Kind     Kind
	Segment  int          // index into Log.Segments
	File     *logdir.File // the affected file; nil means the segment's .log
	Position int64        // position of the first affected byte
	Length   int64        // in bytes
	From, To int64        // affected offsets [From, To); -1 if unknown
	Epoch    int32
	Want     string
	Got      string
	Detail   string
}

// MaxKept limits how many anomalies of one kind are stored. Later ones are only counted, except that the first in
// each segment is still stored, so that no damaged file looks intact.
const MaxKept = 256

// List collects the anomalies of a log.
type List struct {
	Kept   []Anomaly    // in file order, limited by MaxKept
	Counts map[Kind]int // includes the anomalies that are not in Kept

	lastSegment map[Kind]int
}

// Add counts an anomaly, and stores it unless MaxKept is exceeded.
func (a *List) Add(x Anomaly) {
	if a.Counts == nil {
		a.Counts = map[Kind]int{}
	}
	a.Counts[x.Kind]++
	if a.Counts[x.Kind] < MaxKept {
		a.Kept = append(a.Kept, x)
	} else if last, ok := a.lastSegment[x.Kind]; !ok || last != x.Segment {
		if a.lastSegment == nil {
			a.lastSegment = map[Kind]int{}
		}
		a.Kept, a.lastSegment[x.Kind] = append(a.Kept, x), x.Segment
	}
}

// Any reports whether one of the kept anomalies matches.
func (a *List) Any(match func(Anomaly) bool) bool { return slices.ContainsFunc(a.Kept, match) }

// Room reports whether another anomaly of this kind would be stored. If it would not, Room counts the anomaly
// itself, so that the caller need not format it or call Add.
func (a *List) Room(kind Kind) bool {
	if a.Counts[kind] < MaxKept {
		return true
	}
	a.Counts[kind]++
	return false
}

// AtBatch returns a with the offsets and the leader epoch of a batch header.
func AtBatch(a Anomaly, h *batch.Header) Anomaly {
	a.From, a.To, a.Epoch = h.BaseOffset, block.LastOffset(h)+1, h.PartitionLeaderEpoch
	return a
}
