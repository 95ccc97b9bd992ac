package keptend

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
	"kafsck/logdir"
)

func TestLastBatchBeforeAHole(t *testing.T) {
	const preallocated = 64 << 20
	for _, zeros := range []int{0, 5000, 300_000} {
		dir := t.TempDir()
		must(t, os.CopyFS(dir, logtest.FS(t, "broker 1 ; topic t-0 ; segment 0 ; batch size=100000")))
		file, err := os.OpenFile(filepath.Join(dir, "broker-1", "t-0", logtest.LogName(0)), os.O_RDWR|os.O_APPEND, 0)
		must(t, err)
		defer file.Close()
		batch := logtest.Batch{BaseOffset: 1, Records: []logtest.Record{{Value: make([]byte, zeros)}}}.Encode()
		_, err = file.Write(bytes.TrimRight(batch, "\x00"))
		must(t, err)
		must(t, file.Truncate(preallocated))
		if rofs.FirstHole(file) >= preallocated {
			t.Skip("the file system reports no holes")
		}
		c, err := logdir.Discover([]string{dir}, logdir.Options{})
		must(t, err)
		defer c.Close()
		log := SegmentsOf(c.LogDirs()[0].Partitions[0])
		last, _, err := log.Last(t.Context())
		must(t, err)
		if last == nil || last.End != 2 {
			t.Errorf("with %d of its zeros in the hole, the last batch is %+v, want offset 1", zeros, last)
		}
		if size := log.DataSize(0); size > preallocated/16 {
			t.Errorf("the search begins at position %d, want it near the start of the hole", size)
		}
	}
}
