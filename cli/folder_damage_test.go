package cli

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/exit"
	"kafsck/internal/fixture"
	"kafsck/internal/sweep"
)

// folderPhases makes the folder of an unclean election in each phase, from copies and from bundles. Only the stopped
// broker 1 has the 100 lost records, and they are never restored.
func folderPhases(t *testing.T) (dir string, folders []string) {
	d := deskWith(t, "unclean-election")
	d.expect(`
		for s in b c; do mkdir $s; for n in 1 2 3; do kafsck collect -q --quick in/stage-$s/broker-$n --out $s/broker-$n.kafsck; done; done
		kafsck -q --keep copies --running 2 in/stage-b
		kafsck -q --keep bundles --running 2 b
		cp -a bundles phase-unkept
		kafsck collect -q in/stage-b/broker-1 --tails bundles --out bundles/evidence-1/broker-1.tails.kafsck
		cp -a bundles phase-unread
		cp -a c bundles.later
		cp -a in/stage-c copies.later
		for f in copies bundles; do
			kafsck -q $f
			cp -a $f phase-$f-kept
			cp -a $f phase-$f-exported-early
			kafsck export -q --lost --out phase-$f-exported-early/lost.jsonl phase-$f-exported-early || exit
			mv $f.later $f/evidence-2
			kafsck -q --running 1,2 $f
			cp -a $f phase-$f-started
			kafsck export -q --lost --out $f/lost.jsonl $f || exit
			mv $f phase-$f-exported
		done`, 0)
	return d.dir, glob(t, d.dir, "phase-*")
}

// damageFolder removes, truncates, zeroes, renames or swaps an entry of a folder, and says what it has done.
func damageFolder(t *testing.T, random *rand.Rand, folder string) string {
	// Descending at random keeps the many files of a copy from taking all the faults.
	pick := func(onlyFiles bool) string {
		path := folder
		for {
			children := glob(t, path, "*")
			stopsHere := !onlyFiles && path != folder && random.IntN(3) == 0
			if len(children) == 0 || stopsHere {
				return path
			}
			path = children[random.IntN(len(children))]
		}
	}
	fault := []string{"remove", "truncate", "zero", "rename", "swap"}[random.IntN(5)]
	path := pick(fault == "truncate" || fault == "zero")
	other := path + "x"
	var err error
	switch fault {
	case "remove":
		err = os.RemoveAll(path)
	case "truncate":
		rewrite(t, path, func(old []byte) []byte { return old[:random.IntN(max(len(old), 1))] })
	case "zero":
		rewrite(t, path, func(old []byte) []byte {
			from := random.IntN(max(len(old), 1))
			clear(old[from:min(len(old), from+1+random.IntN(len(old)+1))])
			return old
		})
	case "rename":
		err = os.Rename(path, other)
	case "swap":
		for strings.HasPrefix(other, path) || strings.HasPrefix(path, other) {
			other = pick(false)
		}
		err = errors.Join(os.Rename(path, folder+".swap"), os.Rename(other, path), os.Rename(folder+".swap", other))
	}
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprint(fault, " ", path, " ", other)
}

// TestADamagedFolderNeitherStartsNorCloses damages one entry of a folder in any phase. If the next step is still the start,
// the lost records must survive it. The incident must never close, because they are never restored.
func TestADamagedFolderNeitherStartsNorCloses(t *testing.T) {
	t.Parallel()
	dir, phases := folderPhases(t)
	starts := 0
	for _, seed := range sweep.Seeds(t, 1, fixture.Size(20, 300)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			phase := phases[seed%uint64(len(phases))]
			folder := filepath.Join(t.TempDir(), "f")
			d := desk{t, dir}
			d.expect("cp -a "+phase+" "+folder, 0)
			t.Log(phase, damageFolder(t, rand.New(rand.NewPCG(seed, 0)), folder))
			run := func(args ...string) string {
				code, out, errs := kafsck(append(args, "--json", folder)...)
				if code == 0 || code > exit.Usage || strings.Contains(out, `"closed":true`) {
					t.Errorf("kafsck %v: exit code %d\n%s", args, code, errs)
				}
				return out
			}
			list := slices.DeleteFunc(printedSteps(t, run()), func(s printedStep) bool { return s.Kind == "keep-stopped" })
			run("--close")
			d.expect("cp -a c "+folder+"/evidence-9", 0) // the broker starts, with or without that step
			run("--close", "--running", "1,2")
			if len(list) == 0 || list[0].Kind != "start" {
				return
			}
			starts++
			kafsck("export", "--missing", "--out", folder+"/lost-9.jsonl", folder)
			hasAll := func(file string) bool { return strings.Count(string(contentOf(file)), `{"type":"record"`) == 100 }
			if !slices.ContainsFunc(glob(t, folder, "lost*"), hasAll) {
				t.Error("the start has destroyed records that the folder does not have")
			}
		})
	}
	if starts == 0 && sweep.HasUsualSeeds() {
		t.Error("no damaged folder has led to a start, so that half of the property was not tested")
	}
}
