package cli

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"kafsck/internal/fixture"
	"kafsck/repair/plan"
)

// releasedRepair is one kind of plan that a release wrote, as a folder of a fixture. Below it are the states
// "planned", "written" (with --out), "interrupted" and "finished" (both in place).
type releasedRepair string

// forEachReleasedRepair runs a test on each kind of plan. Outside the exhaustive run it leaves out the largest.
func forEachReleasedRepair(t *testing.T, inPlace bool, test func(*testing.T, releasedRepair)) {
	kinds := []string{"repair", "extend-from-bundles", "adopt", "rebuild-metadata", "restore-metadata"}
	if fixture.Exhaustive() {
		kinds = append(kinds, "extend")
	}
	if !inPlace {
		kinds = append(kinds, "salvage")
	}
	forEachRelease(t, completeReleases[2:], func(t *testing.T, r release) {
		for _, kind := range kinds {
			t.Run(kind, func(t *testing.T) { test(t, releasedRepair(r.fixture+"-repairs/"+kind)) })
		}
	})
}

func (r releasedRepair) enter(t *testing.T, state string) {
	t.Helper()
	t.Chdir(fixture.UnpackReleased(t, string(r)+"/"+state))
}

// requireFiles compares a directory with the one of that name in a recorded state. Only what a broker
// would read is compared, since the reports and backups beside it may gain fields.
func (r releasedRepair) requireFiles(t *testing.T, state, dir string) {
	t.Helper()
	isBrokerFile := func(name string) bool {
		top, _, inFolder := strings.Cut(name, "/")
		return inFolder && top != "lost+found" && !strings.Contains(top, ".kafsck-")
	}
	archive, kind, _ := strings.Cut(string(r), "/")
	want, got := map[string][]byte{}, map[string]string{}
	for path, file := range fixture.Tree(t, archive) {
		if name, ok := strings.CutPrefix(path, kind+"/"+state+"/"+dir+"/"); ok && isBrokerFile(name) {
			want[name] = file.Data
		}
	}
	for _, name := range namesBelow(t, dir) {
		path := filepath.Join(dir, name)
		if info, err := os.Stat(path); err == nil && !info.IsDir() && isBrokerFile(name) {
			got[name] = path
		}
	}
	if diff := cmp.Diff(slices.Sorted(maps.Keys(want)), slices.Sorted(maps.Keys(got))); len(want) == 0 || diff != "" {
		t.Fatalf("%s has other files than the %d of the state %q:\n%s", dir, len(want), state, diff)
	}
	for name := range want {
		if !hasContent(t, got[name], want[name]) {
			t.Errorf("%s/%s differs from the state %q", dir, name, state)
		}
	}
}

// hasContent reads in pieces, because preallocated indexes are large.
func hasContent(t *testing.T, path string, want []byte) bool {
	file, err := os.Open(path)
	must(t, err)
	defer file.Close()
	buf := make([]byte, min(len(want)+1, 64<<10))
	for {
		n, err := file.Read(buf)
		if errors.Is(err, io.EOF) {
			return len(want) == 0
		}
		must(t, err)
		if !bytes.HasPrefix(want, buf[:n]) {
			return false
		}
		want = want[n:]
	}
}

// applyCommand applies plan.json with every action confirmed, as the recording did.
func applyCommand(t *testing.T) string {
	t.Helper()
	var plan struct{ Actions []struct{ ID string } }
	decodeFile(t, "plan.json", &plan)
	command := "repair apply plan.json"
	for _, a := range plan.Actions {
		command += " --confirm " + a.ID
	}
	return command
}

func undoCommand(t *testing.T) string {
	t.Helper()
	backups, _ := filepath.Glob("disk/*.kafsck-*")
	if len(backups) == 0 {
		t.Fatal("there is no backup folder")
	}
	return "repair undo " + backups[0]
}

func TestReleasedPlansOfEachKindApply(t *testing.T) {
	forEachReleasedRepair(t, false, func(t *testing.T, r releasedRepair) {
		r.enter(t, "planned")
		requireNoFieldLost(t, "plan.json", &plan.Plan{})
		requireExit(t, 0, applyCommand(t)+" --out repaired")
		r.requireFiles(t, "written", "repaired")
		r.enter(t, "written")
		requireNoFieldLost(t, "repaired/repair.json", &plan.Done{})
	})
}

func TestReleasedPlansOfEachKindApplyInPlace(t *testing.T) {
	forEachReleasedRepair(t, true, func(t *testing.T, r releasedRepair) {
		r.enter(t, "planned")
		requireExit(t, 0, applyCommand(t)+" --in-place")
		r.requireFiles(t, "finished", "disk")
		requireExit(t, 0, undoCommand(t))
		r.requireFiles(t, "planned", "disk")
	})
}

func TestReleasedJournalsOfEachKindAreUndone(t *testing.T) {
	forEachReleasedRepair(t, true, func(t *testing.T, r releasedRepair) {
		for _, state := range []string{"finished", "interrupted"} {
			r.enter(t, state)
			requireExit(t, 0, undoCommand(t))
			r.requireFiles(t, "planned", "disk")
		}
	})
}

func TestReleasedInterruptedRepairsAreFinished(t *testing.T) {
	forEachReleasedRepair(t, true, func(t *testing.T, r releasedRepair) {
		r.enter(t, "interrupted")
		requireExit(t, 0, applyCommand(t)+" --in-place")
		r.requireFiles(t, "finished", "disk")
	})
}

func TestReleasedBundlesWithTailsExtendReplicas(t *testing.T) {
	forEachRelease(t, completeReleases[2:], func(t *testing.T, release release) {
		r := releasedRepair(release.fixture + "-repairs/extend-from-bundles")
		r.enter(t, "planned")
		requireExit(t, 1, "repair plan disk/broker-3 bundles --out again.json")
		requireExit(t, 0, "repair apply again.json --in-place")
		r.requireFiles(t, "finished", "disk")
	})
}

// forEachReleasedPatch runs a test with the command that applies a released patch to its broker.
func forEachReleasedPatch(t *testing.T, test func(t *testing.T, r releasedRepair, apply string)) {
	forEachRelease(t, completeReleases[3:], func(t *testing.T, release release) {
		for _, kind := range []string{"repair", "extend"} {
			t.Run(kind, func(t *testing.T) {
				r := releasedRepair(release.fixture + "-repairs/" + kind)
				patch := glob(t, fixture.UnpackReleased(t, string(r)+"/patches/patches"), "*.patch")[0]
				test(t, r, "repair apply "+patch+" disk/"+strings.TrimSuffix(filepath.Base(patch), ".patch"))
			})
		}
	})
}

func TestReleasedPatchesApplyAndAreFinished(t *testing.T) {
	forEachReleasedPatch(t, func(t *testing.T, r releasedRepair, apply string) {
		for _, state := range []string{"planned", "patch-interrupted"} {
			r.enter(t, state)
			requireExit(t, 0, apply)
			r.requireFiles(t, "patched", "disk")
		}
	})
}

func TestReleasedJournalsOfPatchesAreUndone(t *testing.T) {
	forEachReleasedPatch(t, func(t *testing.T, r releasedRepair, _ string) {
		for _, state := range []string{"patched", "patch-interrupted"} {
			r.enter(t, state)
			requireExit(t, 0, undoCommand(t))
			r.requireFiles(t, "planned", "disk")
		}
	})
}
