package replica

import "kafsck/replica/anomaly"

// ListedAnomalies is how many anomalies of one kind are certain to be in Anomalies.Kept. Later ones may only be counted.
const ListedAnomalies = anomaly.MaxKept - 1

// Waypoint is a boundary between two batches.
type Waypoint struct {
	Segment  int // index into Log.Segments
	Position int64
	Offset   int64 // the end of the batch before it
	TimeMs   int64 // the largest timestamp shortly before it; negative if there is none
}

// Waypoints returns at most so many places that the pass has noted, spread over the log. It reads nothing, and returns none
// for a bundle or after a quick read.
func (l *Log) Waypoints(most int) (points []Waypoint) {
	if l.FromBundle() || len(l.Unread) > 0 {
		return nil
	}
	windows := l.Fingerprint.windows
	stride := len(windows)/max(most, 1) + 1
	for i := stride; i < len(windows); i += stride {
		if before, w := &windows[i-1], &windows[i]; !before.Flawed && !w.Flawed {
			points = append(points, Waypoint{Segment: w.segment, Position: w.position, Offset: w.prevNext, TimeMs: before.maxTime})
		}
	}
	return points
}
