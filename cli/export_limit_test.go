package cli

import (
	"path/filepath"
	"slices"
	"testing"

	"kafsck/internal/exit"
	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
)

func TestExportOfAHugeBatch(t *testing.T) {
	fixture.SkipUnlessExhaustive(t, "some seconds")
	records := slices.Repeat([]logtest.Record{{Value: make([]byte, 1<<20)}}, 65)
	for _, codec := range []logtest.Codec{logtest.Zstd, logtest.None} {
		dir := logtest.Dir(t, "broker 1\ntopic t-0 ; segment 0 ; batch")
		logs, _ := filepath.Glob(dir + "/*/t-0/*.log")
		rewrite(t, logs[0], func([]byte) []byte { return logtest.Batch{Codec: codec, Records: records}.Encode() })
		export := "export --redact --out " + t.TempDir()
		expectProse(t, export+"/a.jsonl", dir, exit.Incomplete, "INCOMPLETE.*--max-batch-size", "!DAMAGED")
		expectProse(t, export+"/b.jsonl --max-batch-size 100MiB", dir, 0, "65 records")
	}
}
