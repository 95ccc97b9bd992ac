package conformance

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

var (
	buildOnce   sync.Once
	builtKafsck string
	buildErr    error
)

// buildKafsck builds kafsck once for all tests, into target/ like
// everything else that is built here.
func buildKafsck(t *testing.T) string {
	t.Helper()
	buildOnce.Do(func() {
		if builtKafsck, buildErr = filepath.Abs("target/kafsck"); buildErr != nil {
			return
		}
		cmd := exec.Command("go", "build", "-o", builtKafsck, ".")
		cmd.Dir = ".."
		if out, err := cmd.CombinedOutput(); err != nil {
			buildErr = fmt.Errorf("building kafsck: %w\n%s", err, out)
		}
	})
	if buildErr != nil {
		t.Fatal(buildErr)
	}
	return builtKafsck
}

// runJSON runs kafsck and returns its JSON lines.
func runJSON(t *testing.T, kafsck string, wantCode int, args ...string) []map[string]any {
	t.Helper()
	return runJSONWithCodes(t, kafsck, []int{wantCode}, args...)
}

// runJSONWithCodes is runJSON for a command that may end with one of several exit codes.
func runJSONWithCodes(t *testing.T, kafsck string, wantCodes []int, args ...string) []map[string]any {
	t.Helper()
	cmd := exec.Command(kafsck, args...)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if exit := (*exec.ExitError)(nil); err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	if code := cmd.ProcessState.ExitCode(); !slices.Contains(wantCodes, code) {
		t.Errorf("kafsck %s: exit code %d, want one of %d\n%s%s", strings.Join(args, " "), code, wantCodes, out, stderr.Bytes())
	}
	var lines []map[string]any
	for line := range bytes.Lines(out) {
		var m map[string]any
		if err := json.Unmarshal(line, &m); err != nil {
			t.Fatalf("kafsck %s: %v: %s", strings.Join(args, " "), err, line)
		}
		lines = append(lines, m)
	}
	return lines
}

// recordsOf are the record lines that kafsck prints.
func recordsOf(t *testing.T, kafsck string, args ...string) (out []map[string]any) {
	t.Helper()
	for _, m := range runJSON(t, kafsck, 0, args...) {
		if m["type"] == "record" {
			out = append(out, m)
		}
	}
	return out
}
