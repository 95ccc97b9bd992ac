package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

func TestSmallRepairHasSmallAnswer(t *testing.T) {
	const checkpoint = "orders-0/leader-epoch-checkpoint"
	for path, check := range map[string]string{checkpoint: "Check the other partitions", ".": "--bootstrap-server HOST:9092"} {
		dir := filepath.Join(t.TempDir(), "healthy")
		kafsck("demo", "healthy", "--extract", dir)
		dir = filepath.Join(dir, "broker-2")
		if err := os.WriteFile(filepath.Join(dir, checkpoint), []byte("junk"), 0o644); err != nil {
			t.Fatal(err)
		}
		code, out, errs := kafsck("repair", "--yes", filepath.Join(dir, path))
		isComplete := strings.HasPrefix(strings.Join(strings.Fields(out), " "), "REPAIRED "+filepath.Join(dir, checkpoint)+";") && strings.Contains(out, "\nUndo: kafsck repair undo") && strings.Contains(out, check)
		const screenLines, warningLines = 24, 2
		warns := code == 2 && strings.Contains(out, "DO NOT START broker 2 yet: it was the last in-sync replica")
		if !warns || !isComplete || strings.Count(out, "\n") > screenLines+warningLines {
			t.Errorf("exit code %d:\n%s%s", code, out, errs)
		}
	}
}

func TestDoubtsOfManyActionsStayVisible(t *testing.T) {
	fixture.SkipUnlessExhaustive(t, "unpacks the busy recording")
	dir := filepath.Join(fixture.Unpack(t, "busy/incident"), "broker-5")
	files, _ := filepath.Glob(filepath.Join(dir, "[a-z]*", "leader-epoch-checkpoint"))
	for _, file := range files {
		if err := os.WriteFile(file, nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, args := range [][]string{{"repair", dir}, {"repair", "--yes", dir}} {
		_, out, errs := kafsck(args...)
		if !strings.Contains(out, "state-0: the new file may be incomplete") || strings.Count(out, "\n") > 40 {
			t.Errorf("%q:\n%s%s", args, out, errs)
		}
	}
}
