package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

// Broker 3 has lost records that retention and compaction had already removed from broker 1.
func TestExportAsksForAnAbsentReplicaBeforeAnyStart(t *testing.T) {
	t.Parallel()
	fixture.SkipUnlessExhaustive(t, "unpacks the busy recording")
	stage := fixture.Unpack(t, "busy/incident")
	_, out, _ := kafsck("export", "--lost", "--topic", "state", "--out", filepath.Join(t.TempDir(), "lost.jsonl"), stage+"/broker-1", stage+"/broker-5", stage+"/broker-9")
	out = strings.Join(strings.Fields(out), " ")
	if !strings.Contains(out, "1. Add the log directories or the bundle of broker 3") || strings.Contains(out, "all that were ") || strings.Contains(out, "Start broker") {
		t.Error(out)
	}
}
