package collect_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/testing/fixture"
)

// No replica is intact, and bundles are not enough to remove the damage from this transactional log.
func TestNoStartOnDamageThatBundlesLeaveInEveryReplica(t *testing.T) {
	t.Parallel()
	stage := fixture.Unpack(t, "drills/two-elections")
	for _, name := range must(filepath.Glob(stage + "/*/ledger-0/00000000000000000000.log")) {
		modified := must(os.Stat(name)).ModTime()
		data := must(os.ReadFile(name))
		clear(data[:512])
		write(t, name, data)
		must(0, os.Chtimes(name, modified, modified))
	}
	bundles := collectAll(t, stage)
	visit(t, stage, bundles, ".tails")
	for inputs, starts := range map[string]bool{bundles: false, stage: true} {
		plan := kafsck(t, "repair", "plan", "--json", "--stopped", "--out", filepath.Join(t.TempDir(), "plan.json"), inputs)
		if strings.Contains(plan.out, `"kind":"start"`) != starts || strings.Contains(plan.out, `"kind":"manual"`) == starts {
			t.Errorf("a start is expected: %v; the steps are %v", starts, plan.lines("step"))
		}
	}
}
