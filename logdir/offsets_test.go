package logdir

import (
	"fmt"
	"testing"

	"kafsck/internal/logtest"
)

func TestWhatAMissingLineMeans(t *testing.T) {
	unknown := Bounds{0, Unbounded}
	for _, row := range []struct {
		rule, text       string
		cleaner, flushed Bounds
		isLoaded         bool
	}{
		{"A line is both bounds", "0\n1\nt 0 7\n", Bounds{7, 7}, Bounds{7, 7}, true},
		{"Kafka lists every recovery point, but only the logs that it has cleaned", "0\n1\nu 0 7\n", Bounds{}, unknown, false},
		{"It creates the files empty", "", Bounds{}, unknown, false},
		{"A malformed file may have had any line", "junk", unknown, unknown, false},
		{"A line after a byte order mark is evidence that Kafka does not load", "\ufeff0\n1\nt 0 7\n", Bounds{7, 7}, Bounds{7, 7}, false},
		{"So is the first of the lines before junk", "0\n2\nt 0 7\nt 0 9\n\x00\x00", Bounds{7, 7}, Bounds{7, 7}, false},
		{"A line that is cut off may have lost digits", "0\n2\nt 0 7", unknown, unknown, false},
		{"Damage between the lines may reach into them", "0\n3\nt 0 7\nbad\nu 0 1\n", unknown, unknown, false},
	} {
		p := onlyPartition(t, fmt.Sprintf("file ../cleaner-offset-checkpoint hex=%x ; file ../recovery-point-offset-checkpoint hex=%[1]x", row.text))
		_, isLoaded := p.Cleaner().Loaded()
		if p.Cleaner().Bounds != row.cleaner || p.RecoveryPoint().Bounds != row.flushed || isLoaded != row.isLoaded {
			t.Errorf("%s: got %+v and %+v", row.rule, p.Cleaner(), p.RecoveryPoint())
		}
	}
	if got := onlyPartition(t, "hw 1").Cleaner(); !got.IsLost() || got.Bounds != unknown {
		t.Errorf("a missing file may have had any line, but got %+v", got)
	}
}

func TestLogStartWithoutBatches(t *testing.T) {
	for files, want := range map[string]Bounds{
		"hw 1":                      {0, 10},
		"epochs 0:14 ; logstart 14": {14, 14},
		"epochs 0:14":               {10, 14},
		"epochs 0:0":                {0, 10},
	} {
		if got := onlyPartition(t, files).LogStart(); got != want {
			t.Errorf("%s: got %+v, want %+v", files, got, want)
		}
	}
}

func onlyPartition(t *testing.T, files string) *Partition {
	c, err := Discover([]string{logtest.Dir(t, "broker 1 ; topic t-0 ; segment 10 ; "+files)}, Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c.LogDirs()[0].Partitions[0]
}
