//go:build broker

package conformance

import (
	"os/exec"
	"slices"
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
	applications := " 1 2 --libs ../target/lab-streams --work WORK"
	pipeline := " 1 2 3 --libs ../target/lab --work WORK"
	for name, line := range map[string]string{
		"login":             "restoredrills.py login 1 --libs ../target/lab",
		"leaders":           "restoreleaders.py --libs ../target/lab",
		"once":              "restoredrills.py once 1 2 3 --libs ../target/lab",
		"once on 2.8":       "restoredrills.py once 4 5 6 --libs ../target/lab-2.8.2 --client-libs ../target/lab --zookeeper",
		"once on 2.4":       "restoredrills.py once 7 --libs ../target/lab-2.4.1 --client-libs ../target/lab --zookeeper",
		"once without ids":  "restoredrills.py once 8 --libs ../target/lab-3.9.1 --zookeeper --config inter.broker.protocol.version=2.7",
		"pipeline on 3.9":   "pipelinedrills.py unclean 4 --libs ../target/lab-3.9.1 --work WORK",
		"pipeline, restore": "pipelinedrills.py restore" + pipeline,
		"pipeline, unclean": "pipelinedrills.py unclean" + pipeline,
		"pipeline, power":   "pipelinedrills.py power" + pipeline,
		"pipeline, adopt":   "pipelinedrills.py adopt" + pipeline,
		"streams, unclean":  "streamsdrill.py unclean" + applications,
		"streams, power":    "streamsdrill.py power" + applications,
		"streams, deleted":  "streamsdrill.py deleted" + applications,
	} {
		t.Run(name, func(t *testing.T) {
			args := append(strings.Fields(line), "--bin", binaries)
			if at := slices.Index(args, "WORK"); at >= 0 {
				args[at] = labFolder(t)
			}
			runInLab(t, args...)
		})
	}
}
