package cli

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/exit"
	"kafsck/internal/fixture"
	"kafsck/repair/plan"
)

// threeReplicas returns a copy of three brokers, b1 to b3, whose orders-0 has segments at the offsets 0, 100 and 200.
func threeReplicas(t *testing.T) string {
	t.Helper()
	return sure(filepath.EvalSymlinks(fixture.Unpack(t, "base/R3")))
}

func TestPatchSumsUpClosedSegments(t *testing.T) {
	t.Parallel()
	cluster := threeReplicas(t)
	broker, closed := filepath.Join(cluster, "b2"), filepath.Join(cluster, "b2/orders-0/00000000000000000100.index")
	write(t, filepath.Join(broker, "orders-0/leader-epoch-checkpoint"), "\x00\x00")
	p, file := planOn(t, []string{collectNodes(t, cluster, "--quick")})
	if len(p.Closed) != 1 || slices.ContainsFunc(p.Inputs, func(in plan.PlanInput) bool { return strings.HasSuffix(closed, in.File) }) {
		t.Fatalf("closed: %+v, inputs: %+v", p.Closed, p.Inputs)
	}
	patches := filepath.Join(t.TempDir(), "patches")
	runWith(t, succeeds, "repair", "apply", file, "--patches", patches)
	// Neither the patch nor its undo may overlook a change among the files that they do not list.
	for _, command := range [][]string{{"repair", "apply", filepath.Join(patches, "broker-2.patch"), broker}, {"repair", "undo", broker}} {
		rename(t, closed, filepath.Join(patches, "aside"))
		runWith(t, []int{int(exit.Refused)}, command...)
		rename(t, filepath.Join(patches, "aside"), closed)
		runWith(t, succeeds, command...)
	}
}

func TestPatchMovesAnEmptyForeignFolder(t *testing.T) {
	t.Parallel()
	cluster := threeReplicas(t)
	folder := filepath.Join(cluster, "b1", "lost+found")
	if err := os.Mkdir(folder, 0o700); err != nil {
		t.Fatal(err)
	}
	_, file := planOn(t, []string{collectNodes(t, cluster, "--quick")})
	if applyPatches(t, file, cluster); exists(folder) {
		t.Fatal("the folder is still there")
	}
	if undoAll(t, cluster); sure(os.Stat(folder)).Mode().Perm() != 0o700 {
		t.Error("the folder is back with another mode")
	}
}

func TestStrayDirectoriesReturnWithoutReadingClosedSegments(t *testing.T) {
	t.Parallel()
	cluster := threeReplicas(t)
	const index = "b3/orders-0/00000000000000000100.index"
	want := contentsOf(t, cluster)
	rename(t, filepath.Join(cluster, index), filepath.Join(t.TempDir(), "lost"))
	for _, dir := range glob(t, cluster, "*", "orders-0") {
		rename(t, dir, dir+"."+strings.Repeat("a", 32)+"-stray")
	}
	p, file := planOn(t, []string{collectNodes(t, cluster, "--quick")}, "--rebuild-metadata", "--controller", "9", "--kafka", "4.4")
	firstRead := map[int32]string{}
	for _, a := range p.Actions {
		for _, e := range a.Edits {
			if broker := *p.Roots[a.Root].Broker; e.Op == plan.Rebuild && (firstRead[broker] == "" || e.Logs[0] < firstRead[broker]) {
				firstRead[broker] = e.Logs[0]
			}
		}
	}
	if path.Base(firstRead[1]) != "00000000000000000200.log" || path.Base(firstRead[3]) != "00000000000000000100.log" {
		t.Errorf("the first segment that is read, by broker: %v", firstRead)
	}
	applyPatches(t, file, cluster)
	got := contentsOf(t, cluster)
	for name := range want {
		if strings.HasPrefix(path.Base(name), "0") && (got[name] == "" || got[name] != want[name] && name < "/b3" && !strings.Contains(name, "200.")) {
			t.Errorf("%s is %.30q, want %.30q", name, got[name], want[name])
		}
	}
}
