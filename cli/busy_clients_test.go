package cli

import (
	"os"
	"path/filepath"
	"slices"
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
		got := ofType(t, quick, types...)
		// rules.md says that a quick run misses a batch that another replica has replaced by one of the same epoch and size.
		want := slices.DeleteFunc(ofType(t, full, types...), func(l map[string]any) bool {
			isInsideEpoch := l["basis"] == "copy" && l["cause"] == "unknown" && l["committed"] == "unknown"
			return isInsideEpoch && !slices.ContainsFunc(got, func(g map[string]any) bool { return cmp.Equal(g, l) })
		})
		for i := range min(len(want), len(got)) {
			if got[i]["keys"] == nil { // they are counted only from a log that was read in full
				delete(want[i], "keys")
			}
		}
		if diff := cmp.Diff(want, got); code != wantCode || diff != "" {
			t.Errorf("%s: exit code %d, want %d\n%.3000s", stage, code, wantCode, diff)
		}
		skipped += skippedBytes(t, quick)
	}
	if skipped == 0 {
		t.Errorf("nothing was skipped in %d stages", len(seen))
	}
}
