package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"kafsck/internal/exit"
	"kafsck/internal/fixture"
	"kafsck/logdir"
	"kafsck/repair/plan"
)

// nodesOf returns the log directories below a folder, by node id.
func nodesOf(t *testing.T, cluster string) map[string][]string {
	nodes, nodeID := map[string][]string{}, regexp.MustCompile(`(?:node|broker)\.id=(\d+)`)
	for _, pattern := range []string{"", "*", "*/*"} {
		for _, meta := range glob(t, cluster, pattern, "meta.properties") {
			if m := nodeID.FindStringSubmatch(contentOf(meta)); m != nil {
				nodes[m[1]] = append(nodes[m[1]], filepath.Dir(meta))
			}
		}
	}
	return nodes
}

// collectNodes writes a bundle of each node into a new folder.
func collectNodes(t *testing.T, cluster string, flags ...string) string {
	t.Helper()
	bundles := t.TempDir()
	for id, dirs := range nodesOf(t, cluster) {
		runWith(t, []int{0, 2}, slices.Concat([]string{"collect", "--out", filepath.Join(bundles, id+".kafsck")}, flags, dirs)...)
	}
	return bundles
}

// planOn saves a plan with all actions confirmed. It runs the collect commands that a plan from bundles asks for, and
// returns nil if there is no plan.
func planOn(t *testing.T, folders []string, args ...string) (p *plan.Plan, file string) {
	t.Helper()
	file = filepath.Join(t.TempDir(), "plan.json")
	for round := 0; ; round++ {
		code, out, errs := kafsck(slices.Concat([]string{"repair", "plan", "--out", file}, args, folders)...)
		commands := regexp.MustCompile(`kafsck (collect .* --out) (\S+)`).FindAllStringSubmatch(out, -1)
		if strings.Contains(errs, "the plan, action") {
			t.Fatal("the plan is invalid:", errs)
		}
		if code&int(exit.Refused) == 0 || len(commands) == 0 {
			break
		}
		if round == 2 {
			t.Fatalf("the plan still asks for more: %s", out)
		}
		for _, m := range commands {
			runWith(t, succeeds, append(strings.Fields(m[1]), filepath.Join(filepath.Dir(folders[0]), m[2]))...)
		}
	}
	if !exists(file) {
		return nil, ""
	}
	p = sure(plan.Decode([]byte(contentOf(file))))
	for i := range p.Actions {
		p.Actions[i].Confirmed = p.Actions[i].Confirm
	}
	return p, put(file, string(sure(p.Encode())))
}

// applyPatches writes the patches of a plan, and applies each to the directories of its node.
func applyPatches(t *testing.T, plan, cluster string, flags ...string) {
	t.Helper()
	nodes := nodesOf(t, cluster)
	args := append([]string{"repair", "apply", "--json", plan, "--patches", filepath.Join(t.TempDir(), "patches")}, flags...)
	for _, l := range lines(t, runWith(t, succeeds, args...)) {
		if l["type"] != "repair-patch" {
			continue
		}
		dirs := nodes[fmt.Sprint(l["broker"])]
		if dirs == nil {
			dirs = []string{filepath.Join(cluster, fmt.Sprint("controller-", l["broker"]))}
		}
		runWith(t, []int{0, 1}, append([]string{"repair", "apply", l["path"].(string)}, dirs...)...)
	}
}

func undoAll(t *testing.T, cluster string) {
	t.Helper()
	for _, pattern := range []string{"..", "", "*"} {
		for _, backup := range glob(t, cluster, pattern, "*.kafsck-*") {
			if exists(backup) {
				runWith(t, succeeds, "repair", "undo", backup)
			}
		}
	}
}

// requirePatchesEqualInPlace repairs a cluster by patches from a copy and from bundles. Both must give the files of a
// repair in place, and an undo the old ones. It reports whether the bundles were enough for the same actions.
func requirePatchesEqualInPlace(t *testing.T, cluster string, collect func(cluster string) string, flags ...string) (fromBundles bool) {
	t.Helper()
	copied, before := copyOf(t, cluster), contentsOf(t, cluster)
	plan, file := planOn(t, []string{copied}, flags...)
	if plan == nil || len(plan.Actions) == 0 {
		return true
	}
	applyPatches(t, file, cluster)
	runWith(t, []int{0, 1}, "repair", "apply", file, "--in-place")
	want := contentsOf(t, copied)
	requireSameContents(t, "from a copy", contentsOf(t, cluster), want)
	undoAll(t, cluster)
	requireSameContents(t, "undone", contentsOf(t, cluster), before)

	other, file := planOn(t, []string{collect(cluster)}, flags...)
	if other == nil || len(other.Actions) == 0 {
		return false
	}
	applyPatches(t, file, cluster)
	if len(other.Actions) != len(plan.Actions) {
		return false
	}
	got := contentsOf(t, cluster)
	const points = "/recovery-point-offset-checkpoint"
	if want[points] != before[points] { // only a plan that has checked the segments itself may call recent ones flushed
		requireNoHigherOffsets(t, cluster+points, copied+points)
		got[points] = want[points]
	}
	requireSameContents(t, "from bundles", got, want)
	return true
}

// requireNoHigherOffsets requires that two offset checkpoints are equal, except for lower offsets in the first one.
func requireNoHigherOffsets(t *testing.T, file, limits string) {
	t.Helper()
	got := strings.Split(fileText(t, file), "\n")
	want := strings.Split(fileText(t, limits), "\n")
	isWithin := func(line, limit string) bool {
		at := strings.LastIndex(limit, " ") + 1
		if at == 0 || !strings.HasPrefix(line, limit[:at]) {
			return line == limit
		}
		return sure(strconv.Atoi(line[at:])) <= sure(strconv.Atoi(limit[at:]))
	}
	if !slices.EqualFunc(got, want, isWithin) {
		t.Errorf("%s has the lines %q, want at most %q", file, got, want)
	}
}

func TestPatchesOfDamagedCases(t *testing.T) {
	t.Parallel()
	dir := fixture.Shared(t, "cases")
	const indexCache = "BR-83" // a bundle has nothing of remote-log-index-cache
	// Each of these needs something of a bundle that the others do not.
	always := []string{"BR-51", "BR-56c", "BR-56g", "BR-64a", "BR-69b", "BR-91"}
	for i, c := range damagedCases(t, dir) {
		if !fixture.Exhaustive() && i%24 != 0 && !slices.Contains(always, c.ID) {
			continue
		}
		t.Run(c.ID, func(t *testing.T) {
			cluster := copyOf(t, filepath.Join(dir, c.ID))
			if len(nodesOf(t, cluster)) == 0 {
				t.Skip("no meta.properties names a node")
			}
			collect := func(cluster string) string { return collectNodes(t, cluster, "--quick", "--detail", "1KiB") }
			if same := requirePatchesEqualInPlace(t, cluster, collect, "--kafka", "4.3"); !same && c.ID != indexCache {
				t.Error("the plan from bundles has other actions")
			}
		})
	}
}

func TestPatchesAfterPowerCut(t *testing.T) {
	exhaustiveInParallel(t)
	power := fixture.Unpack(t, "recovery-power-loss/power")
	withTails := func(cluster string) string { return collectWithTails(t, cluster, "--quick", "--detail", "1KiB") }
	if !requirePatchesEqualInPlace(t, power, withTails) {
		t.Error("the plan from bundles has other actions")
	}
}

func TestPatchesAdoptAndRebuild(t *testing.T) {
	exhaustiveInParallel(t)
	recording := fixture.Unpack(t, "way-back")
	old, cluster := filepath.Join(recording, "deleted", "deleted"), filepath.Join(recording, "deleted", "recreated")
	copied := copyOf(t, cluster)
	_, file := planOn(t, []string{copied}, "--adopt", "orders", "--with", old)
	runWith(t, succeeds, "repair", "apply", file, "--in-place")
	// Without broker 2's old directories, its records must come from another broker.
	if err := os.RemoveAll(filepath.Join(old, "broker-2")); err != nil {
		t.Fatal(err)
	}
	_, file = planOn(t, []string{collectNodes(t, cluster, "--quick")}, "--adopt", "orders", "--with", collectNodes(t, old, "--quick", "--detail", "1KiB"))
	applyPatches(t, file, cluster)
	requireSameContents(t, "adopted", contentsOf(t, cluster), contentsOf(t, copied))

	cluster = filepath.Join(recording, "separate", "stopped")
	for _, dir := range append(glob(t, cluster, "*", logdir.MetadataDir), filepath.Join(cluster, "broker-9")) {
		if err := os.RemoveAll(dir); err != nil {
			t.Fatal(err)
		}
	}
	flags := []string{"--rebuild-metadata", "--controller", "1,9", "--kafka", "4.4"}
	want, _ := planOn(t, []string{cluster}, flags...)
	got, file := planOn(t, []string{collectNodes(t, cluster, "--quick")}, flags...)
	if a, b := fmt.Sprint(got.Rebuilt.Topics), fmt.Sprint(want.Rebuilt.Topics); a != b || got.Rebuilt.NextProducerID < want.Rebuilt.NextProducerID {
		t.Errorf("from bundles: %s, next producer %d\nwant %s, at least %d", a, got.Rebuilt.NextProducerID, b, want.Rebuilt.NextProducerID)
	}
	applyPatches(t, file, cluster)
	runWith(t, succeeds, "predict", "start", cluster)
}
func TestPatchRestoresMetadataFromBundles(t *testing.T) {
	exhaustiveInParallel(t)
	runScene(t, "only voter wiped", threeBrokers, func(s scene) {
		s.remove("broker-9/" + metadataLog)
		if !requirePatchesEqualInPlace(s.T, s.dir, func(cluster string) string { return collectNodes(s.T, cluster, "--quick") }) {
			s.Error("the plan from bundles has other actions")
		}
	})
}

func TestAPartOfAPlanKeepsTheExport(t *testing.T) {
	t.Parallel()
	cluster := threeReplicas(t)
	for _, broker := range []string{"b1", "b2"} {
		write(t, filepath.Join(cluster, broker, "orders-0/leader-epoch-checkpoint"), "\x00\x00")
	}
	first := filepath.Join(t.TempDir(), "first.jsonl")
	runWith(t, []int{0, 1, 2, 3}, "export", "--lost", "--out", first, cluster)
	_, file := planOn(t, []string{cluster}, "--saved", first)
	next := runWith(t, []int{0, 1}, "repair", "apply", "--json", file, "--in-place", "--only", "a1")
	if !hasStep(t, next, "kafsck --saved "+first+" ") {
		t.Fatalf("the next verdict is not told of the export: %s", next)
	}
	if next = runWith(t, []int{1}, "--json", "--saved", first, cluster); !hasStep(t, next, "--saved "+first) {
		t.Errorf("the next plan is not told of the export: %s", next)
	}
}
