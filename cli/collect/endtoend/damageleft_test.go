package endtoend

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/repair/plan"
)

// No replica is intact, and the log is transactional. The batch headers of bundles are enough to remove that damage.
func TestBundlesRepairDamageInEveryReplica(t *testing.T) {
	t.Parallel()
	stage := fixture.Unpack(t, "drills/two-elections")
	for _, name := range must(filepath.Glob(stage + "/*/ledger-0/00000000000000000000.log")) {
		modified := must(os.Stat(name)).ModTime()
		data := must(os.ReadFile(name))
		clear(data[:512])
		write(t, name, data)
		must(0, os.Chtimes(name, modified, modified))
	}
	if last := repairFully(t, stage); !hasStep(last, "start") || hasStep(last, "manual") {
		t.Errorf("the steps are %v", last.lines("step"))
	}
	if left := kafsck(t, "repair", "plan", "--json", "--stopped", "--partition", "ledger-0", stage); strings.Contains(left.out, `"kind":"quarantine-segment"`) {
		t.Errorf("the files are still damaged: %s", left.out)
	}
}

func hasStep(r result, kind string) bool {
	return regexp.MustCompile(`"type":"step","number":\d+,"kind":"` + kind + `"`).MatchString(r.out)
}

// repairFully applies plans from bundles with all their actions, and returns the first plan that has none.
func repairFully(t *testing.T, stage string) result {
	args := []string{"repair", "plan", "--json", "--stopped"}
	for range 3 {
		inputs := collectAll(t, stage)
		visit(t, stage, inputs, ".tails")
		file := filepath.Join(t.TempDir(), "plan.json")
		planned := kafsck(t, append(args, "--out", file, inputs)...)
		if strings.Contains(planned.out, `"kind":"take-from-sibling"`) { // these concern the keys of a compacted topic
			file += ".2"
			planned = kafsck(t, append(args, "--skip", "take-from-sibling", "--out", file, inputs)...)
		}
		if !hasStep(planned, "repair") {
			return planned
		}
		patches := filepath.Join(t.TempDir(), "patches")
		apply := []string{"repair", "apply", file, "--patches", patches}
		for _, a := range must(plan.Decode(must(os.ReadFile(file)))).Actions {
			apply = append(apply, "--confirm", a.ID)
		}
		kafsck(t, apply...)
		for _, patch := range must(filepath.Glob(patches + "/*.patch")) {
			kafsck(t, "repair", "apply", patch, filepath.Join(stage, strings.TrimSuffix(filepath.Base(patch), ".patch"))).want(t, 0)
		}
		args = append(args, "--applied", file)
	}
	t.Fatal("the plans do not end")
	return result{}
}
