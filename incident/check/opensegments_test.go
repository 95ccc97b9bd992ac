package check

import (
	"testing"

	"kafsck/incident/finding"
	"kafsck/logdir"
)

func TestOpenSegments(t *testing.T) {
	saved := logdir.RemovedSegment{Name: "t-0/0.log", Bytes: 9, SavedBytes: 9}
	dir := &logdir.LogDir{Process: &logdir.Process{Removed: []logdir.RemovedSegment{saved}}}
	if got := OpenSegments("1", dir); got != nil {
		t.Errorf("a closed segment that has been saved is reported: %v", got)
	}
	dir.Process.Removed[0].IsActive = true
	if got := OpenSegments("1", dir); len(got) != 1 || got[0].Code != finding.RemovedSegmentsOpen {
		t.Errorf("the broker still appends to a removed segment, but the findings are %v", got)
	}
}
