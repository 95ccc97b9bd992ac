package transactions

import (
	"sort"

	"kafsck/internal/budget"
)

// restartBytes is the minimum distance between two restarts in a segment. It limits their memory to 5 MB for each TB of
// log.
var restartBytes = budget.Threshold[int64](8<<20, 512)

// Restart is a batch at which a new Watcher can start and still see, in full, every transaction that ends at or after
// Marker. It is the first batch of the oldest transaction that was open at that marker.
type Restart struct {
	Marker, MarkerMs int64
	Segment          int
	Position, Offset int64
}

// noteRestart is called for a marker at a position, while its transaction is still open.
func (w *Watcher) noteRestart(position, marker, ms int64) {
	if w.seg == w.restartSeg && position-w.restartPosition < restartBytes {
		return
	}
	w.restartSeg, w.restartPosition = w.seg, position
	r := Restart{Marker: marker, MarkerMs: ms, Segment: w.seg, Position: position, Offset: marker}
	for _, t := range w.open {
		if t.First < r.Offset {
			r.Segment, r.Position, r.Offset = t.Segment, t.Position, t.First
		}
	}
	if r.Segment >= 0 { // otherwise a transaction began before the first segment
		w.restarts = append(w.restarts, r)
	}
}

// StartAt prepares the watcher for a walk that begins at a restart.
func (w *Watcher) StartAt(r Restart) { w.firstPosition = r.Position }

// RestartBefore returns the last restart whose marker is below an offset. The tally must come from a walk over an
// entire log with ascending offsets.
func RestartBefore(sum *Tally, offset int64) (r Restart, ok bool) {
	i := sort.Search(len(sum.restarts), func(i int) bool { return sum.restarts[i].Marker >= offset })
	if i == 0 {
		return r, false
	}
	return sum.restarts[i-1], true
}

// RestartOlderThan returns the last restart such that its marker, and those of all earlier restarts, were written
// before the time ms.
func RestartOlderThan(sum *Tally, ms int64) (r Restart, ok bool) {
	for _, next := range sum.restarts {
		if next.MarkerMs >= ms {
			break
		}
		r, ok = next, true
	}
	return r, ok
}
