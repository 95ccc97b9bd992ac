// Package restorer starts kafsck-restore, the only program of the project that connects to a cluster.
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
