package conformance

import (
	"os"
	"os/exec"
	"testing"
)

// TestLiveDrill runs one short seed of the drill, an unclean election with a restore. It needs neither root nor Kafka 3.9.
func TestLiveDrill(t *testing.T) {
	t.Parallel()
	runInLab(t, "-m", "drill", "8", "--by-hand")
}

// runInLab runs Python in lab/. A seed does not fix the timing, so what a failed run wrote is kept.
func runInLab(t *testing.T, args ...string) {
	cmd := exec.Command("python3", append([]string{"-B", "-u"}, args...)...)
	cmd.Dir = "lab"
	cmd.Stdout = t.Output()
	cmd.Stderr = cmd.Stdout
	if err := cmd.Run(); err != nil {
		t.Fatal(err)
	}
}

// labFolder returns an empty folder for a run in the lab, which stays if the test fails.
func labFolder(t *testing.T) string {
	folder, err := os.MkdirTemp("", "kafsck-lab-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the files of this run are in %s", folder)
		} else if err := os.RemoveAll(folder); err != nil {
			t.Error(err)
		}
	})
	return folder
}
