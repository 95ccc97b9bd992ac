package cli

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"kafsck/internal/busytest"
	"kafsck/internal/fixture"
)

// KAFSCK_BUSY_RECORDING names another recording of conformance/lab/busy.py to judge.
func TestBusyClusterAgainstItsClients(t *testing.T) {
	t.Parallel()
	recording := os.Getenv("KAFSCK_BUSY_RECORDING")
	if recording == "" {
		recording = fixture.Unpack(t, "busy")
	}
	busytest.Check(t, recording, kafsck)
}

// On every stage of such a recording, loss --quick gives the lines of the full run.
func TestBusyClusterAgainstItsClientsQuick(t *testing.T) {
	recording := os.Getenv("KAFSCK_BUSY_RECORDING")
	if recording == "" {
		fixture.SkipUnlessExhaustive(t, "judges the busy recording twice")
		recording = fixture.Unpack(t, "busy")
	}
	tinyProbes(t)
	nodes, _ := filepath.Glob(filepath.Join(recording, "*", "broker-*"))
	seen, skipped := map[string]bool{}, int64(0)
	for _, node := range nodes {
		stage := filepath.Dir(node)
		if seen[stage] {
			continue
		}
		seen[stage] = true
		wantCode, full, _ := kafsck("loss", "--json", stage)
		code, quick, _ := kafsck("loss", "--json", "--quick", stage)
		types := []string{"loss", "undetermined", "crash"}
		if diff := cmp.Diff(ofType(t, full, types...), ofType(t, quick, types...)); code != wantCode || diff != "" {
			t.Errorf("%s: exit code %d, want %d\n%.3000s", stage, code, wantCode, diff)
		}
		skipped += skippedBytes(t, quick)
	}
	if skipped == 0 {
		t.Errorf("nothing was skipped in %d stages", len(seen))
	}
}
