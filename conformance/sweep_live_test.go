//go:build broker

package conformance

import (
	"os/exec"
	"testing"
)

// TestLiveRepairOfEachFile runs lab/sweep on one node of each release.
func TestLiveRepairOfEachFile(t *testing.T) {
	runSweep(t, "sweep", "lab", "21840")
	runSweep(t, "sweep", "lab-3.9.1", "21850")
}

// TestLiveRepairOfEachFileBeforeTheStart is that sweep with prestart --repair in place of the operator.
func TestLiveRepairOfEachFileBeforeTheStart(t *testing.T) {
	runSweep(t, "sweep.prestart", "lab", "21890")
}

// TestLiveRepairOfEachTopic compares repaired topics with undamaged ones, after the broker's background tasks have run.
func TestLiveRepairOfEachTopic(t *testing.T) { runSweep(t, "sweep.twins", "lab-tiered", "21860") }

// TestLiveRepairOfAFollower reads every record after a repaired follower has become the leader.
func TestLiveRepairOfAFollower(t *testing.T) { runSweep(t, "sweep.follower", "lab-tiered", "21870") }

// TestLiveRepairOfAPowerCut compares a repaired checkpoint with a deleted one, after a roll and after a deletion of records.
func TestLiveRepairOfAPowerCut(t *testing.T) { runSweep(t, "sweep.powercut", "lab", "21880") }

func runSweep(t *testing.T, module, libs, port string) {
	t.Helper()
	sweep := exec.Command("python3", "-B", "-m", module, buildKafsck(t), "../target/"+libs, t.TempDir(), port)
	sweep.Dir = "lab"
	out, err := sweep.CombinedOutput()
	t.Logf("%s", out)
	if err != nil {
		t.Errorf("%s on %s: %v, want every case to hold", module, libs, err)
	}
}
