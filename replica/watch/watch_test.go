package watch

import (
	"slices"
	"testing"

	"kafsck/batch"
	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
	"kafsck/logdir"
)

func TestClosed(t *testing.T) {
	for _, c := range []struct {
		shutdown string
		own      bool
		want     [2]bool
	}{{"clean", true, [2]bool{true, true}}, {"", true, [2]bool{true, false}}, {"clean", false, [2]bool{}}} {
		p := partition(t, c.shutdown+"\ntopic t-0 ; segment 0 ; batch ; segment 1 ; batch")
		l := Log{Partition: p, Segments: p.Segments, OwnsDirectory: c.own}
		if got := [2]bool{l.Closed(0), l.Closed(1)}; got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestMarker(t *testing.T) {
	v, err := batch.ParseView(logtest.Log(t, "marker abort pid=1 pepoch=0 coordinator=4 ts=77"))
	if err != nil {
		t.Fatal(err)
	}
	if c, timestamp, ok := Marker(&v.Header, v.Raw); !ok || c.Type != batch.ControlAbort || c.CoordinatorEpoch != 4 || timestamp != 77 {
		t.Errorf("%+v, %d, %t", c, timestamp, ok)
	}
	v.RecordCount = 0
	if _, _, ok := Marker(&v.Header, v.Raw); ok {
		t.Error("an emptied control batch is not a marker")
	}
}

func partition(t *testing.T, spec string) *logdir.Partition {
	t.Helper()
	c, err := logdir.DiscoverFS(rofs.FromFS(logtest.FS(t, "broker 1\n"+spec)), "case", logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return slices.Collect(c.AllPartitions())[0]
}
