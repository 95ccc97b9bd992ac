package replica

import (
	"kafsck/logdir"
	"kafsck/segment"
)

// Tail describes the last batch of a segment.
type Tail struct {
	End    int64 // the offset after it
	Epoch  int32
	TimeMs int64 // its largest timestamp
	Torn   bool  // the segment contains damaged or incomplete bytes near its end
}

// usualTailBytes is enough to contain the last batch if the producer uses the default batch.size.
const usualTailBytes = 20 << 10

// ReadTail finds the last intact format 2 batch within the last limit bytes of a segment. It does not use the
// index, which may have been copied at a different time than the segment. It returns an error only if the
// segment cannot be read.
func ReadTail(s *logdir.Segment, limit int64) (tail Tail, ok bool, err error) {
	for _, size := range []int64{min(usualTailBytes, limit), limit} {
		for f, err := range s.Log.Frames(segment.ScanOptions{From: max(s.Log.Size-size, 0), NextOffset: -1, Reuse: true}) {
			if err != nil {
				return tail, false, err
			}
			if end, intact := nextOf(f); intact && f.Kind == segment.Batch {
				tail, ok = Tail{End: end, Epoch: f.Batch.PartitionLeaderEpoch, TimeMs: f.Batch.MaxTimestamp}, true
			} else if f.Kind != segment.Zeros {
				tail.Torn = true
			}
		}
		if ok || size >= s.Log.Size {
			break
		}
	}
	return tail, ok, nil
}
