package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

func TestDiffExitsWithOneIfACrashHasLeftReplicasUneven(t *testing.T) {
	dir := fixture.Unpack(t, "recovery-power-loss/power")
	if text := runWith(t, []int{1}, "diff", "--topic", "orders", dir); !strings.HasPrefix(text, "UNEVEN") {
		t.Errorf("want the headline UNEVEN:\n%s", text)
	}
}

// Without its own high watermark, the short log of broker 4 looks like that of a follower that lags.
func TestCommittedRecordsAtRiskAreNoNormalLag(t *testing.T) {
	dir := fixture.Unpack(t, "drills/reassigned-and-power")
	must(t, os.Remove(filepath.Join(dir, "broker-4", "replication-offset-checkpoint")))
	must(t, os.Remove(filepath.Join(dir, "broker-4", "recovery-point-offset-checkpoint")))
	if text := runWith(t, []int{1}, "diff", "--partition", "mirror-0", dir); !strings.HasPrefix(text, "UNEVEN") {
		t.Errorf("want the headline UNEVEN:\n%s", text)
	}
}
