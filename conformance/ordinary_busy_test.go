//go:build broker

package conformance

import (
	"os"
	"os/exec"
	"testing"
)

// TestBusyOrdinary recovers from three incidents of a cluster that has had restarts and changes of leader before.
// It keeps the files of a failed run until the next one.
func TestBusyOrdinary(t *testing.T) {
	programs := t.TempDir()
	if output, err := exec.Command("go", "-C", "..", "build", "-o", programs, ".", "./cmd/kafsck-restore").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	for libs, flags := range map[string][]string{"lab": nil, "lab-3.9.1": {"--zookeeper"}} {
		t.Run(libs, func(t *testing.T) {
			out := "target/ordinary-" + libs
			if err := os.RemoveAll(out); err != nil {
				t.Fatal(err)
			}
			runInLab(t, append([]string{"-m", "ordinary", "../" + out, "--bin", programs, "--libs", "../target/" + libs}, flags...)...)
			if err := os.RemoveAll(out); err != nil {
				t.Error(err)
			}
		})
	}
}
