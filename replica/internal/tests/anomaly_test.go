package tests

import (
	"testing"

	"kafsck/replica/internal/anomaly"
)

func TestListKeepsOneAnomalyOfEachSegmentBeyondItsLimit(t *testing.T) {
	var list anomaly.List
	for range 2 * anomaly.MaxKept {
		list.Add(anomaly.Anomaly{Kind: anomaly.BadChecksum})
	}
	list.Add(anomaly.Anomaly{Kind: anomaly.BadChecksum, Segment: 1})
	list.Add(anomaly.Anomaly{Kind: anomaly.BadChecksum, Segment: 1})
	if len(list.Kept) != anomaly.MaxKept+1 || list.Kept[anomaly.MaxKept].Segment != 1 || list.Counts[anomaly.BadChecksum] != 2*anomaly.MaxKept+2 {
		t.Errorf("kept %d, counted %v", len(list.Kept), list.Counts)
	}
	if list.Room(anomaly.BadChecksum) || list.Counts[anomaly.BadChecksum] != 2*anomaly.MaxKept+3 || !list.Room(anomaly.Gap) || list.Counts[anomaly.Gap] != 0 {
		t.Errorf("Room must count exactly what it refuses: %v", list.Counts)
	}
}
