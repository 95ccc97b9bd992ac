//go:build broker

package conformance

import (
	"os"
	"os/exec"
	"testing"
)

// TestBusyProduction recovers a cluster with default settings and 300 MB a broker from two incidents in a row.
func TestBusyProduction(t *testing.T) { runProduction(t, "production", "target/production") }

// TestBusyProductionInterrupted cuts the connections or kills kafsck recover at each step.
func TestBusyProductionInterrupted(t *testing.T) {
	runProduction(t, "production", "target/production-interrupted", "--interrupt", "--megabytes", "100")
}

// TestBusyArrival has the incidents in which Kafka acts before the operator arrives.
func TestBusyArrival(t *testing.T) { runProduction(t, "production.arrival", "target/arrival") }

// TestBusyArrivalWithPrestart has a recovery that stops all brokers for a blocked producer, and collects the ends of the
// logs once more for each evidence.
func TestBusyArrivalWithPrestart(t *testing.T) {
	runProduction(t, "production.arrival", "target/arrival-prestart", "--prestart", "--incidents", "self-start", "--megabytes", "40")
}

// runProduction keeps the files of a failed run until the next one.
func runProduction(t *testing.T, module, out string, flags ...string) {
	if err := os.RemoveAll(out); err != nil {
		t.Fatal(err)
	}
	programs := t.TempDir()
	if output, err := exec.Command("go", "-C", "..", "build", "-o", programs, ".", "./cmd/kafsck-restore").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	runInLab(t, append([]string{"-m", module, "../" + out, "--bin", programs, "--libs", "../target/lab"}, flags...)...)
	if err := os.RemoveAll(out); err != nil {
		t.Error(err)
	}
}
