// Package restorer starts kafsck-restore, the only program of the project that connects to a cluster.
//
// With --bootstrap-server, its answers take this way:
//
//	cli/cluster.go                   gets one restorecall.Survey, before any partition is judged
//	incident/asked                   draws an outline of the leader's log, and judges every copy against it
//	verdict/asked.go                 adds up the comparisons, and decides on DONE
//	verdict/starts                   tests the conditions of a start; one that cannot be tested stays a step
//	batches.go                       fetches the batches that a log lacks, into one unnamed file
//	repair/leader.go                 plans the patch with the proofs of diff/splice, or says why there is none
//	repair/apply/verify_patched.go   verifies each patched segment in full
//	verdict/runbook/cluster.go       chooses the steps, and the logs that repair moves
//	cli/repair_cluster.go            keeps the ends, asks again, moves, and verifies that no moved log can lead
package restorer

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"kafsck/format/restorecall"
	"kafsck/internal/buildinfo"
)

// Program is the name of that program.
const Program = "kafsck-restore"

// Find looks for the kafsck-restore of this build beside this program, and then on the PATH.
func Find(ctx context.Context, version string) (path string, err error) {
	places := []string{Program}
	if self, err := os.Executable(); err == nil {
		places = []string{filepath.Join(filepath.Dir(self), Program), Program}
	}
	for _, path := range places {
		answer, err := exec.CommandContext(ctx, path, "--"+restorecall.Flag, restorecall.WantResult, "--version").Output()
		if err == nil && string(answer) == fmt.Sprintln(Program, buildinfo.This()) {
			return path, nil
		}
	}
	return "", fmt.Errorf("the work on the running cluster needs %s %s, which is neither beside kafsck nor on the PATH", Program, version)
}
