//go:build broker

package conformance

import (
	"os/exec"
	"strings"
	"testing"
)

// TestLiveRestoreDrills runs the drills of lab/restoredrills.py, lab/restoreleaders.py, lab/pipelinedrills.py and lab/streamsdrill.py.
func TestLiveRestoreDrills(t *testing.T) {
	binaries := t.TempDir()
	build := exec.Command("go", "build", "-o", binaries, ".", "./cmd/kafsck-restore")
	build.Dir = ".."
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	applications := " 1 2 --libs target/lab-streams --work " + t.TempDir()
	pipeline := " 1 2 3 --libs target/lab --work " + t.TempDir()
	for name, line := range map[string]string{
		"login":             "lab/restoredrills.py login 1 --libs target/lab",
		"leaders":           "lab/restoreleaders.py --libs target/lab",
		"once":              "lab/restoredrills.py once 1 2 3 --libs target/lab",
		"once on 2.8":       "lab/restoredrills.py once 4 5 6 --libs target/lab-2.8.2 --client-libs target/lab --zookeeper",
		"once on 2.4":       "lab/restoredrills.py once 7 --libs target/lab-2.4.1 --client-libs target/lab --zookeeper",
		"once without ids":  "lab/restoredrills.py once 8 --libs target/lab-3.9.1 --zookeeper --config inter.broker.protocol.version=2.7",
		"pipeline on 3.9":   "lab/pipelinedrills.py unclean 4 --libs target/lab-3.9.1 --work " + t.TempDir(),
		"pipeline, restore": "lab/pipelinedrills.py restore" + pipeline,
		"pipeline, unclean": "lab/pipelinedrills.py unclean" + pipeline,
		"pipeline, power":   "lab/pipelinedrills.py power" + pipeline,
		"pipeline, adopt":   "lab/pipelinedrills.py adopt" + pipeline,
		"streams, unclean":  "lab/streamsdrill.py unclean" + applications,
		"streams, power":    "lab/streamsdrill.py power" + applications,
		"streams, deleted":  "lab/streamsdrill.py deleted" + applications,
	} {
		t.Run(name, func(t *testing.T) {
			out, err := exec.Command("python3", append(strings.Fields("-B "+line), "--bin", binaries)...).CombinedOutput()
			if t.Logf("%s", out); err != nil {
				t.Fatal(err)
			}
		})
	}
}
