package cli

import (
	"path/filepath"
	"slices"
	"testing"
)

// All brokers run, and the only eligible one is cut off. Once it leads, broker 4 truncates five records without any step.
func TestRecordsAreSavedBeforeARunningBrokerIsElected(t *testing.T) {
	disks := lastCopies(t, "live-without-leader")
	for _, node := range glob(t, disks, "*") {
		write(t, filepath.Join(node, ".lock"), "")
		holdLock(t, node)
	}
	var kinds []string
	for _, s := range printedSteps(t, runWith(t, anyVerdict, "--json", disks)) {
		kinds = append(kinds, s.Kind)
	}
	if len(kinds) == 0 || kinds[0] != "keep" || !slices.Contains(kinds, "save") {
		t.Errorf("got the steps %v, want the keeping first, and an export", kinds)
	}
	if got := exportedOffsets(t, "--lost", disks); !slices.Equal(got, offsetRange(0, 5)) {
		t.Errorf("the export has the offsets %v, want 0 to 4", got)
	}
}
