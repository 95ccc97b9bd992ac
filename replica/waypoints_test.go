package replica

import (
	"testing"

	"kafsck/internal/logtest"
	"kafsck/logdir"
	"kafsck/replica/block"
)

func TestWaypointsLieBetweenBatches(t *testing.T) {
	dir := logtest.Dir(t, "broker 1 ; topic t-0 ; segment 0 ; batch base=0 records=2 ; batch base=2 records=3 ; segment 5 ; batch base=5 records=1 ; batch base=6 records=1")
	c, err := logdir.Discover([]string{dir}, logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	p := c.LogDirs()[0].Partitions[0]
	l, err := Read(t.Context(), Source{Partition: p, State: Live, Segments: p.Segments}, Options{})
	if err != nil {
		t.Fatal(err)
	}
	var want []Waypoint
	var before block.Block
	for b, err := range l.Blocks(0, l.LogEndOffset) {
		if err != nil {
			t.Fatal(err)
		}
		if b.Base > 0 {
			want = append(want, Waypoint{Segment: b.Segment, Position: b.Position, Offset: b.Base, TimeMs: before.MaxTimestamp})
		}
		before = b
	}
	if got := l.Waypoints(10); len(got) != 3 || [3]Waypoint(got) != [3]Waypoint(want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got := l.Waypoints(2); len(got) == 0 || len(got) > 2 {
		t.Errorf("got %d waypoints, want at most 2", len(got))
	}
}
