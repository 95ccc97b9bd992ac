package anomaly

import "testing"

func TestListKeepsOneAnomalyOfEachSegmentBeyondItsLimit(t *testing.T) {
	var list List
	for range 2 * MaxKept {
		list.Add(Anomaly{Kind: BadChecksum})
	}
	list.Add(Anomaly{Kind: BadChecksum, Segment: 1})
	list.Add(Anomaly{Kind: BadChecksum, Segment: 1})
	if len(list.Kept) != MaxKept+1 || list.Kept[MaxKept].Segment != 1 || list.Counts[BadChecksum] != 2*MaxKept+2 {
		t.Errorf("kept %d, counted %v", len(list.Kept), list.Counts)
	}
	if list.Room(BadChecksum) || list.Counts[BadChecksum] != 2*MaxKept+3 || !list.Room(Gap) || list.Counts[Gap] != 0 {
		t.Errorf("Room must count exactly what it refuses: %v", list.Counts)
	}
}
