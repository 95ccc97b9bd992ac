package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSmallRepairHasSmallAnswer(t *testing.T) {
	const checkpoint = "orders-0/leader-epoch-checkpoint"
	for path, check := range map[string]string{checkpoint: "check that the other brokers serve", ".": "--unavailable-partitions"} {
		dir := filepath.Join(t.TempDir(), "healthy")
		kafsck("demo", "healthy", "--extract", dir)
		dir = filepath.Join(dir, "broker-2")
		if err := os.WriteFile(filepath.Join(dir, checkpoint), []byte("junk"), 0o644); err != nil {
			t.Fatal(err)
		}
		code, out, errs := kafsck("repair", "--yes", filepath.Join(dir, path))
		isComplete := strings.HasPrefix(out, "REPAIRED ") && strings.Contains(out, "\nUndo: kafsck repair undo") && strings.Contains(out, check)
		if code != 0 || !isComplete || strings.Count(out, "\n") >= 14 {
			t.Errorf("exit code %d:\n%s%s", code, out, errs)
		}
	}
}
