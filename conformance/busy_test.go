//go:build broker

package conformance

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/busytest"
)

// TestBusyCluster records real clusters under load through seeded faults, and holds kafsck's answers
// against what the clients saw. KAFSCK_BUSY_SEEDS lists the seeds, by default one new one. A seed
// does not fix the timing, so the recording of a failed run is kept.
func TestBusyCluster(t *testing.T) {
	binary := buildKafsck(t)
	kafsck := func(args ...string) (int, string, string) {
		var stdout, stderr strings.Builder
		cmd := exec.Command(binary, args...)
		cmd.Stdout, cmd.Stderr = &stdout, &stderr
		if err := cmd.Run(); cmd.ProcessState == nil {
			return -1, "", err.Error()
		}
		return cmd.ProcessState.ExitCode(), stdout.String(), stderr.String()
	}
	for _, release := range []struct{ name, libs, port string }{{"4.3", "target/lab", "22100"}, {"3.9", "target/lab-3.9.1", "22120"}} {
		t.Run(release.name, func(t *testing.T) {
			t.Parallel()
			for seed := range strings.SplitSeq(cmp.Or(os.Getenv("KAFSCK_BUSY_SEEDS"), fmt.Sprint(rand.Uint32())), ",") {
				t.Run("seed "+seed, func(t *testing.T) {
					recording := filepath.Join("target", "busy-"+release.name+"-"+seed)
					if err := os.RemoveAll(recording); err != nil {
						t.Fatal(err)
					}
					out, err := exec.Command("python3", "-B", "lab/busy.py", recording, seed, "--libs", release.libs, "--port", release.port).CombinedOutput()
					t.Logf("%s\n%s", recording, out)
					if err != nil {
						t.Fatal(err)
					}
					busytest.Check(t, recording, kafsck)
					if !t.Failed() {
						if err := os.RemoveAll(recording); err != nil {
							t.Error(err)
						}
					}
				})
			}
		})
	}
}
