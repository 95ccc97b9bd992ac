package usage

import (
	"testing"

	"kafsck/broker"
)

func TestSegmentsAreUploadedWhenTheirLagEnds(t *testing.T) {
	l := &broker.StoredLog{LogEnd: 30, Segments: []broker.StoredSegment{
		{Base: 0, Size: 10, MaxTimestamp: 100, ModifiedMs: 100}, {Base: 10, Size: 10, MaxTimestamp: 200, ModifiedMs: 200}, {Base: 20, Size: 10, MaxTimestamp: 300, ModifiedMs: 300}}}
	for _, c := range []struct {
		lag            copyLag
		atMs, uploaded int64
	}{
		{copyLag{1000, -1}, 1099, 0}, {copyLag{1000, -1}, 1100, 10}, {copyLag{1000, -1}, 9000, 20}, {copyLag{-1, 20}, 9000, 10},
		{copyLag{0, -1}, 9000, 0}, {copyLag{50, -1}, 9000, 0}, // these uploads were overdue already
	} {
		if got := c.lag.uploadedTo(l, 250, c.atMs); got != c.uploaded {
			t.Errorf("%+v: uploaded to %d", c, got)
		}
	}
}
