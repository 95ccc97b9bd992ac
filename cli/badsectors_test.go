package cli

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"kafsck/internal/exit"
	"kafsck/internal/fixture"
	"kafsck/internal/rofs"
	"kafsck/internal/sweep"
)

const sectorBytes = 4096

// sectorIncidents are the recordings on which a sector fails. The small ones come first.
var sectorIncidents = []string{
	"unclean-election/stage-b", "busy-elections/two-forks", "busy-elections/own-tail-cleaned", "crashes/separate-4.4/power",
	"busy-elections/older-tail-elected", "crashes/combined-3.9/power", "crashes/separate-4.4/restarted", "zookeeper-busy/incident",
	"recovery-power-loss/power", "recovery-unclean-election/incident", "recovery-compacted/incident", "busy/incident",
}

// TestABadSectorCostsNoMoreThanZeros makes a random sector of a random file unreadable. Each verb must save and
// repair at least what it does with zeros there, and no lower bound may exceed that of the readable input.
// It cannot run in parallel, because a process has one record of bad sectors.
func TestABadSectorCostsNoMoreThanZeros(t *testing.T) {
	for i, name := range sweep.Cases(sectorIncidents[:fixture.Size(2, 4)], sectorIncidents, 2) {
		t.Run(name, func(t *testing.T) {
			recording, stage, _ := strings.Cut(name, "/")
			dir, err := filepath.EvalSymlinks(fixture.Unpack(t, filepath.Join(recording, stage)))
			if err != nil {
				t.Fatal(err)
			}
			readable := lowerBounds(t, dir)
			for _, seed := range sweep.Seeds(t, 1, 2) {
				t.Run(fmt.Sprint(seed), func(t *testing.T) {
					file, pos := randomSector(t, dir, rand.New(rand.NewPCG(seed, uint64(i))))
					t.Logf("%s at %d", file, pos)
					compareWithZeros(t, dir, file, pos, readable)
					denyFile(t, dir, file, readable)
				})
			}
		})
	}
}

func compareWithZeros(t *testing.T, dir, file string, pos int64, readable map[string]int64) {
	restore := zeroSector(t, file, pos)
	withZeros := savedRecords(t, dir, func([]string, int, string) {})
	restore()

	var failures atomic.Int32
	defer rofs.FaultOnDisk(func(path string, at, length int64) error {
		if path != file || at >= pos+sectorBytes || at+length <= pos {
			return nil
		}
		failures.Add(1)
		return syscall.EIO
	})()
	saved := savedRecords(t, dir, func(args []string, code int, output string) {
		if n := failures.Swap(0); n > 0 && (code&exit.Incomplete == 0 || !strings.Contains(output, filepath.Base(file))) {
			t.Errorf("%q: exit code %d, or the file is not named:\n%s", args, code, output)
		}
	})
	for verb, want := range withZeros {
		if saved[verb] < want {
			t.Errorf("%s: %d, but %d with zeros", verb, saved[verb], want)
		}
	}
	checkBounds(t, "with a bad sector", dir, readable)
	checkBounds(t, "in bundles", collectEach(t, dir), readable)
}

// A quick collection reads the segments of a crashed broker through a cache of its own.
func TestEveryKindOfBundleDescribesALogWithABadSector(t *testing.T) {
	dir, err := filepath.EvalSymlinks(fixture.Unpack(t, "deleted-input/power-and-dead"))
	if err != nil {
		t.Fatal(err)
	}
	failSector(t, glob(t, dir, "broker-1/*/mirror-0/*.log")[0], 0)
	for _, flag := range []string{"--quick=false", "--quick"} {
		_, out, _ := kafsck("--json", collectEach(t, dir, flag))
		failures := typedLines[struct{ Path, Message string }](t, out, "error")
		if len(failures) != 1 || filepath.Ext(failures[0].Path) != ".log" || !strings.Contains(failures[0].Message, "bytes 0–4095") {
			t.Errorf("%s: more than the sector is reported as not read: %+v", flag, failures)
		}
	}
}

// denyFile takes away the permission to read a file. That must not prevent a plan either.
func denyFile(t *testing.T, dir, file string, readable map[string]int64) {
	defer rofs.FaultOnDisk(func(path string, _, _ int64) error {
		if path == file {
			return syscall.EACCES
		}
		return nil
	})()
	checkBounds(t, "without permission", dir, readable)
	plan := filepath.Join(t.TempDir(), "plan.json")
	_, _, stderr := kafsck("repair", "plan", "--out", plan, dir)
	if _, err := os.Stat(plan); err != nil && filepath.Ext(file) == ".log" {
		t.Errorf("no plan without permission: %s", stderr)
	}
}

func checkBounds(t *testing.T, how, inputs string, readable map[string]int64) {
	for name, n := range lowerBounds(t, inputs) {
		if n > readable[name] {
			t.Errorf("%s %s: %d, but %d if all is readable", name, how, n, readable[name])
		}
	}
}

// randomSector picks a .log every other time, because the other files are far more numerous.
func randomSector(t *testing.T, dir string, random *rand.Rand) (file string, pos int64) {
	onlyLogs, sizes := random.IntN(2) == 0, []int64{}
	var files []string
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || onlyLogs && filepath.Ext(path) != ".log" {
			return err
		}
		info, err := e.Info()
		if err == nil && info.Size() > 0 {
			files, sizes = append(files, path), append(sizes, info.Size())
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	i := random.IntN(len(files))
	return files[i], random.Int64N(sizes[i]) / sectorBytes * sectorBytes
}

// zeroSector overwrites a sector and keeps the file's size and time.
func zeroSector(t *testing.T, file string, pos int64) (restore func()) {
	info, err := os.Stat(file)
	if err != nil {
		t.Fatal(err)
	}
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	put := func(content []byte) {
		write(t, file, string(content))
		if err := os.Chtimes(file, info.ModTime(), info.ModTime()); err != nil {
			t.Fatal(err)
		}
	}
	zeroed := slices.Clone(data)
	clear(zeroed[pos:min(pos+sectorBytes, info.Size())])
	put(zeroed)
	return func() { put(data) }
}

// savedRecords runs the verbs that save or repair records, and measures each result. It passes the outcome
// of each command to ran.
func savedRecords(t *testing.T, dir string, ran func(args []string, code int, output string)) map[string]int64 {
	out := t.TempDir() + "/"
	run := func(args ...string) string {
		code, stdout, stderr := kafsck(args...)
		if code >= exit.Usage {
			t.Fatalf("%q: exit code %d: %s", args, code, stderr)
		}
		ran(args, code, stdout+stderr)
		return stdout
	}
	count := func(field string, args ...string) (n int64) {
		for _, l := range lines(t, run(args...)) {
			if number, ok := l[field].(json.Number); ok && l["type"] == "summary" {
				n, _ = number.Int64()
			}
		}
		return n
	}
	// A result is not on the failing disk.
	intact := func(result string) (n int64) {
		_, stdout, _ := kafsck("check", "--json", result)
		for _, l := range lines(t, stdout) {
			if number, ok := l["bytesVerified"].(json.Number); ok && l["type"] == "summary" {
				n, _ = number.Int64()
			}
		}
		return n
	}
	run("salvage", "--out", out+"salvaged", dir)
	run("repair", "plan", "--out", out+"plan.json", dir)
	var plan struct{ Actions []struct{ ID string } }
	if text, err := os.ReadFile(out + "plan.json"); err == nil && json.Unmarshal(text, &plan) == nil && len(plan.Actions) > 0 {
		apply := []string{"repair", "apply", out + "plan.json", "--out", out + "repaired"}
		for _, a := range plan.Actions {
			apply = append(apply, "--confirm", a.ID)
		}
		run(apply...)
	}
	return map[string]int64{
		"records exported":      count("records", "export", "--json", "--out", out+"all.jsonl", dir),
		"lost records exported": count("records", "export", "--json", "--lost", "--out", out+"lost.jsonl", dir),
		"actions planned":       int64(len(plan.Actions)),
		"bytes salvaged":        intact(out + "salvaged"),
		"bytes repaired":        intact(out + "repaired"),
	}
}

// collectEach makes a bundle of each folder of dir.
func collectEach(t *testing.T, dir string, flags ...string) (bundles string) {
	bundles = t.TempDir()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if out := filepath.Join(bundles, e.Name()+".kafsck"); e.IsDir() {
			_, _, stderr := kafsck(append([]string{"collect", "--out", out, filepath.Join(dir, e.Name())}, flags...)...)
			if _, err := os.Stat(out); err != nil {
				t.Errorf("no bundle of %s: %s", e.Name(), stderr)
			}
		}
	}
	return bundles
}

// lowerBounds returns the committed records that the verdict counts as lost, and as lost or at risk.
func lowerBounds(t *testing.T, dir string) map[string]int64 {
	_, stdout, stderr := kafsck("--json", dir)
	for line := range strings.Lines(stdout) {
		var v struct {
			Type         string
			Lost, AtRisk struct{ Committed struct{ UserRecords int64 } }
		}
		if json.Unmarshal([]byte(line), &v) == nil && v.Type == "verdict" {
			lost := v.Lost.Committed.UserRecords
			return map[string]int64{"lost": lost, "lost or at risk": lost + v.AtRisk.Committed.UserRecords}
		}
	}
	t.Fatalf("no verdict: %s", stderr)
	return nil
}

func TestManyBadSectorsStopWithTheRescueCommand(t *testing.T) {
	dir := fixture.Unpack(t, "unclean-election/stage-b")
	defer rofs.FaultOnDisk(func(string, int64, int64) error { return syscall.EIO })()
	plan := filepath.Join(t.TempDir(), "plan.json")
	code, _, stderr := kafsck("repair", "plan", "--out", plan, dir)
	if _, err := os.Stat(plan); err == nil || code != exit.Incomplete || !strings.Contains(stderr, "ddrescue -d -b 4096 ") {
		t.Errorf("exit code %d, plan: %v\n%s", code, err, stderr)
	}
}

func TestUnreadableBytesAreDroppedOnlyIfConfirmed(t *testing.T) {
	dir, err := filepath.EvalSymlinks(fixture.Unpack(t, "base/R3"))
	if err != nil {
		t.Fatal(err)
	}
	// Zeros at the end of a log are otherwise cut without a question.
	file := filepath.Join(dir, "b2/orders-0/00000000000000000200.log")
	info, err := os.Stat(file)
	if err != nil {
		t.Fatal(err)
	}
	end := (info.Size()/sectorBytes + 2) * sectorBytes
	if err := os.Truncate(file, end); err != nil {
		t.Fatal(err)
	}
	defer rofs.FaultOnDisk(func(path string, pos, length int64) error {
		if info, _ := os.Stat(path); path == file && info.Size() == end && pos+length > end-sectorBytes {
			return syscall.EIO
		}
		return nil
	})()
	if _, stdout, _ := kafsck("--json", dir); !hasStep(t, stdout, "ddrescue -d -b 4096 -r3 "+file) {
		t.Errorf("no step rescues the file: %s", stdout)
	}
	plan := filepath.Join(t.TempDir(), "plan.json")
	kafsck("repair", "plan", "--out", plan, dir)
	kafsck("repair", "apply", plan, "--in-place")
	if now, _ := os.Stat(file); now.Size() != end {
		t.Fatal("the unreadable end was cut without --confirm")
	}
	code, stdout, stderr := kafsck("repair", "apply", plan, "--in-place", "--confirm", "a1")
	if now, _ := os.Stat(file); now.Size() != info.Size() {
		t.Errorf("with --confirm: exit code %d\n%s%s", code, stdout, stderr)
	}
}

// failSector makes one sector of a file unreadable until the test ends.
func failSector(t *testing.T, file string, sector int64) {
	t.Cleanup(rofs.FaultOnDisk(func(path string, pos, length int64) error {
		if path == file && pos < (sector+1)*sectorBytes && pos+length > sector*sectorBytes {
			return syscall.EIO
		}
		return nil
	}))
}

func TestRebuildGoesOnUnlessABadSectorMayHideTheNewestRecords(t *testing.T) {
	const active = "orders-0/00000000000000000200.log"
	for name, c := range map[string]struct {
		file          string
		sector        int64
		othersShorter bool
		planned       bool
	}{
		"in a closed segment":           {"orders-0/00000000000000000100.log", 2, false, true},
		"in an index":                   {"orders-0/00000000000000000100.index", 0, false, true},
		"at the end of an equal copy":   {active, 5, false, true},
		"at the end of the longest one": {active, 5, true, false},
		"in the epochs":                 {"orders-0/leader-epoch-checkpoint", 0, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := threeReplicas(t)
			for _, log := range glob(t, cluster, "b[23]", active) {
				if c.othersShorter {
					write(t, log, contentOf(log)[:8*2301]) // two batches less
				}
			}
			failSector(t, filepath.Join(cluster, "b1", c.file), c.sector)
			for _, inputs := range []string{cluster, collectEach(t, cluster)} {
				plan, _ := planOn(t, []string{inputs}, "--rebuild-metadata", "--controller", "9", "--kafka", "4.4")
				if (plan != nil) != c.planned {
					t.Fatalf("%s: planned is %v", inputs, plan != nil)
				}
				if plan != nil && filepath.Ext(c.file) == ".log" && plan.Rebuilt.Topics[0].Partitions[0].Leader == 1 {
					t.Errorf("%s: the copy with the bad sector leads", inputs)
				}
			}
		})
	}
}

func TestAdoptionTakesAnotherCopyThanOneWithABadSector(t *testing.T) {
	recording := sure(filepath.EvalSymlinks(fixture.Unpack(t, "way-back/deleted")))
	old, cluster := filepath.Join(recording, "deleted"), filepath.Join(recording, "recreated")
	readable := copyOf(t, cluster)
	_, file := planOn(t, []string{readable}, "--adopt", "orders", "--with", old)
	runWith(t, succeeds, "repair", "apply", file, "--in-place")

	failSector(t, glob(t, old, "broker-1", "orders-0.*-delete", "*18.log")[0], 0)
	_, file = planOn(t, []string{cluster}, "--adopt", "orders", "--with", old)
	runWith(t, succeeds, "repair", "apply", file, "--in-place")
	requireSameContents(t, "adopted", contentsOf(t, cluster), contentsOf(t, readable))
}

func TestManifestCountsBadSectorsAsZeros(t *testing.T) {
	cluster, lists := threeReplicas(t), t.TempDir()
	file, before, after := filepath.Join(cluster, "b1/orders-0/00000000000000000100.log"), filepath.Join(lists, "before"), filepath.Join(lists, "after")
	rescued, incomplete := copyOf(t, cluster), []int{exit.Incomplete}
	zeroSector(t, filepath.Join(rescued, file[len(cluster):]), 2*sectorBytes)
	runWith(t, succeeds, "manifest", cluster, "--out", before)

	failSector(t, file, 2)
	runWith(t, incomplete, "manifest", cluster, "--out", after)
	runWith(t, succeeds, "manifest", rescued, "--verify", after)
	runWith(t, incomplete, "manifest", cluster, "--verify", before) // not "changed", which nobody knows
	for list, goesOn := range map[string]bool{after: true, before: false} {
		if _, stdout, _ := kafsck("--json", "--manifest", list, cluster); strings.Contains(stdout, `"type":"verdict"`) != goesOn {
			t.Errorf("--manifest %s: %s", list, stdout)
		}
	}
}
