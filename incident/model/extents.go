package model

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"kafsck/broker"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// extentsOf describes the segments of a log for broker.PlanCatchup. It leaves out zeros and a partly written batch
// at the end, because the broker truncates them when it starts.
func extentsOf(l *replica.Log, obstacles bool) (e broker.Extents) {
	for _, s := range l.Segments {
		e.Segments = append(e.Segments, broker.Extent{Base: s.BaseOffset, Bytes: s.Log.Size})
	}
	for _, a := range l.Anomalies.Kept {
		if a.Segment < 0 || a.Segment >= len(e.Segments) {
			continue
		}
		what := ""
		switch a.Kind {
		case anomaly.ZeroTail, anomaly.TornTail:
			e.Segments[a.Segment].Bytes -= min(max(a.Length, 0), e.Segments[a.Segment].Bytes)
		case anomaly.BadChecksum:
			what = "a batch with a wrong CRC"
		case anomaly.JunkBytes:
			what = "bytes that are not a batch"
		case anomaly.ZeroHole:
			what = "zeros between batches"
		}
		if obstacles && what != "" {
			e.Obstacles = append(e.Obstacles, broker.Obstacle{Segment: a.Segment, Position: a.Position, Offset: a.From,
				Why: fmt.Sprintf("%s at position %d of %s", what, a.Position, l.Segments[a.Segment].Log.Name)})
		}
	}
	slices.SortStableFunc(e.Obstacles, func(a, b broker.Obstacle) int {
		return cmp.Or(cmp.Compare(a.Segment, b.Segment), cmp.Compare(a.Position, b.Position))
	})
	e.Find = func(offset int64) (broker.Place, bool, error) {
		for b, err := range l.Blocks(offset, math.MaxInt64) {
			if err != nil {
				return broker.Place{}, false, err
			}
			if b.Last >= offset {
				return broker.Place{Segment: b.Segment, Position: b.Position, Base: b.Base, Last: b.Last}, true, nil
			}
		}
		return broker.Place{}, false, nil
	}
	return e
}
