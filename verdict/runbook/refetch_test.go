//go:build unix

package runbook

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestMovedPartitionKeepsItsName(t *testing.T) {
	for aside, want := range map[string]string{`"$DESK/aside"`: "aside/orders-0", "relative": "data/orders-0"} {
		desk := t.TempDir()
		if err := os.MkdirAll(filepath.Join(desk, "data", "orders-0"), 0o700); err != nil {
			t.Fatal(err)
		}
		shell := exec.Command("sh", "-c", strings.ReplaceAll(moveCommand("data", []string{"orders-0"}, true), "ASIDE", aside))
		shell.Dir = desk
		shell.Env = append(os.Environ(), "DESK="+desk)
		output, failure := shell.CombinedOutput()
		if _, err := os.Stat(filepath.Join(desk, want)); err != nil {
			t.Errorf("with %s as ASIDE: %v; the command ended with %v: %s", aside, err, failure, output)
		}
	}
}
