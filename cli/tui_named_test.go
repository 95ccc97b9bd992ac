package cli

import (
	"testing"

	"kafsck/cli/console"
	"kafsck/internal/logtest"
	"kafsck/logdir"
)

func TestBrowserFindsTheNamedDirectory(t *testing.T) {
	disk := logtest.Dir(t, "broker 1 ; topic t-0 ; segment 0 ; batch base=0 records=3 ; hw 2 ; topic t-1 ; segment 0") + "/broker-1"
	c := sure(logdir.Discover([]string{disk}, logdir.Options{}))
	defer c.Close()
	for _, row := range []struct {
		paths []string
		want  *logdir.Partition
	}{
		{[]string{disk + "/t-1/"}, c.LogDirs()[0].Partitions[1]},
		{[]string{disk}, nil},
		{[]string{disk + "/t-0", disk + "/t-1"}, nil},
	} {
		if got := namedDirectory(c, row.paths); got != row.want {
			t.Errorf("%q: got %v, want %v", row.paths, got, row.want)
		}
	}

	segment := sure(logdir.Discover([]string{disk + "/t-0/" + firstSegment}, logdir.Options{}))
	defer segment.Close()
	around := &surroundings{app: &console.App{}, cases: map[string]*logdir.Case{}}
	defer around.close()
	dir := around.of(segment.LogDirs()[0].Partitions[0])
	if watermark, _ := dir.LogDir.HighWatermarks.Line(dir); watermark != 2 {
		t.Errorf("the high watermark around the segment is %d, want 2", watermark)
	}
}
