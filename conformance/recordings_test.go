package conformance

import (
	"path/filepath"
	"testing"
)

// run.sh unpacks the recordings of testdata/fixtures here.
const (
	fixturesDir = "target/fixtures"
	// preallocatedDir holds the stages with full-size preallocated files, which are
	// too large for the tests that copy or dump every file many times.
	preallocatedDir = "target/preallocated"
)

// recordingEntries lists what the recordings hold: stages, stored dumps and answers.
func recordingEntries(t *testing.T) (paths []string) {
	t.Helper()
	for _, pattern := range []string{fixturesDir + "/*/*", preallocatedDir + "/*/stage*"} {
		found, err := filepath.Glob(pattern)
		if err != nil || len(found) == 0 {
			t.Fatalf("nothing matches %s (%v): run.sh unpacks the recordings", pattern, err)
		}
		paths = append(paths, found...)
	}
	return paths
}
