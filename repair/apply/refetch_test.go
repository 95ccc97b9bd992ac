package apply

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/logdir"
	"kafsck/repair/plan"
)

// refetchCase is a log directory that has shut down cleanly, with a plan that moves its only partition aside.
func refetchCase(t *testing.T) *inPlaceCase {
	c := &inPlaceCase{from: slim(t)}
	must(t, os.RemoveAll(filepath.Join(c.from, logdir.MetadataDir)))
	must(t, os.WriteFile(filepath.Join(c.from, cleanerFile), []byte("0\n1\ntx-orders 0 10\n"), 0o644))
	must(t, os.WriteFile(filepath.Join(c.from, cleanMarker), []byte(`{"version":0,"brokerEpoch":7}`), 0o644))
	c.plan = handPlan(t, c.from)
	c.plan.Actions = []plan.Action{{ID: "a1", Kind: plan.Refetch, Partition: "tx-orders-0", Dir: "tx-orders-0", Does: "moves", Why: "a test", Confirm: true, Confirmed: true,
		Edits: []plan.Edit{{Op: plan.Remove, File: "tx-orders-0"}, {Op: plan.Remove, File: cleanerFile}, {Op: plan.Write, File: cleanMarker, Text: new("")}}}}
	c.old = sumTree(t, c.from)
	return c
}

func refetchOptions(aside string, sys system) Options {
	return Options{InPlace: true, Aside: aside, MayRefetch: func([]string) error { return nil }, sys: sys}
}

// hasMoved checks that the log has left the root, and that the folder has all its files.
func (c *inPlaceCase) hasMoved(t *testing.T, when, root, folder string) {
	t.Helper()
	want := maps.Clone(c.old)
	maps.DeleteFunc(want, func(name, _ string) bool { return strings.HasPrefix(name, "tx-orders-0") || name == cleanerFile })
	want[cleanMarker] = sumOfBytes(nil)
	sameTree(t, when, sumTree(t, root), want)
	sameTree(t, when+": the moved log", sumTree(t, filepath.Join(folder, "tx-orders-0")), sumTree(t, filepath.Join(c.from, "tx-orders-0")))
}

func TestRefetchStoppedAfterEveryOperation(t *testing.T) {
	t.Parallel()
	c := refetchCase(t)
	for _, toOtherDisk := range []bool{false, true} {
		for n, hasEnded := 0, false; !hasEnded; n += fixture.Size(7, 1) {
			for _, way := range []string{"rerun", "undo"} {
				when := fmt.Sprintf("%s after %d operations, to another disk: %v", way, n, toOtherDisk)
				root, p := c.fresh(t)
				aside, folder := "", filepath.Join(root+beforeID+p.ID, oldFolder)
				if toOtherDisk {
					aside = filepath.Dir(root)
					folder = filepath.Join(aside, "refetched-"+p.ID+"-0")
				}
				_, err := Run(t.Context(), p, refetchOptions(aside, &dying{system: quick{}, left: n, fail: errKilled}))
				if hasEnded = err == nil; !hasEnded && !errors.Is(err, errKilled) {
					t.Fatalf("%s: %v", when, err)
				}
				if way == "rerun" {
					if _, err := Run(t.Context(), p, refetchOptions(aside, quick{})); err != nil {
						t.Fatalf("%s: %v", when, err)
					}
					c.hasMoved(t, when, root, folder)
					_, _ = undo(t.Context(), &dying{system: quick{}, left: n, fail: errKilled}, root) // the next one has to complete it
				}
				if _, err := undo(t.Context(), quick{}, root); err != nil && !strings.Contains(err.Error(), "not repaired in place") {
					t.Fatalf("%s: undo: %v", when, err)
				}
				sameTree(t, when, sumTree(t, root), c.old)
				if left, _ := filepath.Glob(filepath.Join(filepath.Dir(root), "refetched-*")); len(left) > 0 {
					t.Fatalf("%s: %v remains", when, left)
				}
				must(t, os.RemoveAll(filepath.Dir(root)))
			}
		}
	}
}

// spoiling writes a wrong byte into each copy on the other disk.
type spoiling struct{ system }

func (s spoiling) SyncFile(path string) error {
	if strings.HasSuffix(path, ".log"+partSuffix) {
		return os.WriteFile(path, []byte("x"), 0o644)
	}
	return nil
}

func TestRefetchKeepsTheOriginalOfAWrongCopy(t *testing.T) {
	t.Parallel()
	c := refetchCase(t)
	root, p := c.fresh(t)
	defer os.RemoveAll(filepath.Dir(root))
	if _, err := Run(t.Context(), p, refetchOptions(t.TempDir(), spoiling{quick{}})); err == nil || !strings.Contains(err.Error(), "of which it should be a copy") {
		t.Fatal(err)
	}
	_, err := undo(t.Context(), quick{}, root)
	must(t, err)
	sameTree(t, "after the undo", sumTree(t, root), c.old)
}

func TestRefetchRefusals(t *testing.T) {
	t.Parallel()
	c := refetchCase(t)
	for want, change := range map[string]func(*plan.Action, *Options){
		"--bootstrap-server": func(_ *plan.Action, o *Options) { o.MayRefetch = nil },
		"another leader": func(_ *plan.Action, o *Options) {
			o.MayRefetch = func([]string) error { return errors.New("another leader") }
		},
		"is confirmed":         func(a *plan.Action, _ *Options) { a.Confirmed = false },
		"it must be confirmed": func(a *plan.Action, _ *Options) { a.Confirm, a.Confirmed = false, false },
		"may only remove":      func(a *plan.Action, _ *Options) { a.Edits = []plan.Edit{{Op: plan.Remove, File: metaName}} },
	} {
		root, p := c.fresh(t)
		opt := refetchOptions("", quick{})
		change(&p.Actions[0], &opt)
		_, err := Run(t.Context(), p, opt)
		if r, isRefused := errors.AsType[*Refused](err); !isRefused || !strings.Contains(r.Reason, want) {
			t.Errorf("%s: %v", want, err)
		}
		sameTree(t, want, sumTree(t, root), c.old)
		if left := backupsAround(root); len(left) > 0 {
			t.Errorf("%s: %v remains", want, left)
		}
		must(t, os.RemoveAll(filepath.Dir(root)))
	}
}

func TestInterruptedRefetchAsksBeforeItsFirstMove(t *testing.T) {
	t.Parallel()
	c := refetchCase(t)
	root, p := c.fresh(t)
	defer os.RemoveAll(filepath.Dir(root))
	sys := &dying{system: quick{}, left: math.MaxInt, fail: errKilled}
	opt := refetchOptions("", sys)
	opt.MayRefetch = func([]string) error {
		sys.left = 0
		return nil
	}
	if _, err := Run(t.Context(), p, opt); !errors.Is(err, errKilled) {
		t.Fatal(err)
	}
	u := Unfinished{Plan: p.ID, LogDir: &logdir.LogDir{HostPath: root}}
	if _, err := u.Finish(t.Context()); err == nil || !strings.Contains(err.Error(), "--bootstrap-server") {
		t.Fatal(err)
	}
	_, err := u.FinishWith(t.Context(), Options{MayRefetch: func([]string) error { return nil }})
	must(t, err)
	c.hasMoved(t, "after the second run", root, filepath.Join(root+beforeID+p.ID, oldFolder))
}
