package cli

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
)

// The limit of one command would keep the garbage collector busy with all that the tests hold. Program has the real one.
func init() { setMemoryLimit = func(int64) int64 { return 0 } }

// programDir holds the program that Program builds, and is empty until then.
var programDir string

var buildProgram = sync.OnceValue(func() (err error) {
	if programDir, err = os.MkdirTemp("", "program"); err != nil {
		return err
	}
	build := exec.Command("go", "build", "-buildvcs=false", "-ldflags=-s -w -X kafsck/cli.retentionDate="+retentionDate, "-o", programDir, "kafsck")
	build.Dir = filepath.Dir(releaseDir) // some tests change directory
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("%w\n%s", err, out)
	}
	return nil
})

// Program returns the path of kafsck as it is linked for users. It starts in half the time that the test binary
// needs, which counts for a thousand commands.
func Program(t *testing.T) string {
	t.Helper()
	if err := buildProgram(); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(programDir, "kafsck")
}

// RemoveProgram deletes what Program built.
func RemoveProgram() { os.RemoveAll(programDir) }

// SearchPath returns the PATH for commands that start kafsck. The race detector and coverage need the test binary,
// which TestMain has put on the PATH already.
func SearchPath(t *testing.T) string {
	t.Helper()
	if testing.Short() || testing.CoverMode() != "" {
		return os.Getenv("PATH")
	}
	return filepath.Dir(Program(t)) + string(os.PathListSeparator) + os.Getenv("PATH")
}
