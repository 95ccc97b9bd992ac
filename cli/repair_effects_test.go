package cli

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"kafsck/format/checkpoint"
	"kafsck/internal/exit"
	"kafsck/internal/fixture"
	"kafsck/repair/plan"
	"kafsck/segment"
)

const (
	recoveryPointsName = "recovery-point-offset-checkpoint"
	logStartsName      = "log-start-offset-checkpoint"
	watermarksName     = "replication-offset-checkpoint"
)

// afterCrash unpacks the recordings of killed brokers, and returns a folder among them. In single, the records of purged-0,
// purged-1 and purged-2 were deleted below 100, 90 and 100, and a cleaning of kv-1 had just begun.
func afterCrash(t *testing.T, folder string) string {
	t.Helper()
	return fixture.UnpackFile(t, "cli/testdata/after-crashes.tar.zst", folder)
}

func fillWithZeros(file string) { put(file, string(make([]byte, len(contentOf(file))))) }

// loseEnd cuts the last segment of a log at an offset, and keeps some bytes of the next batch.
func loseEnd(t *testing.T, dir string, offset, torn int64) {
	t.Helper()
	log := slices.Max(glob(t, dir, "*.log"))
	data := contentOf(log)
	modified := sure(os.Stat(log)).ModTime()
	for frame := range segment.Scan(strings.NewReader(data), int64(len(data)), segment.ScanOptions{}) {
		if frame.Batch.BaseOffset >= offset {
			put(log, data[:frame.Pos+torn])
			sure(0, os.Chtimes(log, modified, modified))
			return
		}
	}
	t.Fatalf("%s has no batch from offset %d on", log, offset)
}

func requireLines(t *testing.T, file, topic string, want ...int64) {
	t.Helper()
	parsed := checkpoint.ParseOffsets([]byte(contentOf(file)))
	got := make([]int64, len(want))
	for i := range want {
		got[i], _ = parsed.Lookup(topic, int32(i))
	}
	if parsed.Malformed != nil || !slices.Equal(got, want) {
		t.Errorf("%s has %v for %s, want %v (malformed: %v)", filepath.Base(file), got, topic, want, parsed.Malformed)
	}
}

// editedPlan plans a repair, changes the plan, and returns its file.
func editedPlan(t *testing.T, change func(*plan.Plan), args ...string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "plan.json")
	runWith(t, []int{exit.Findings}, append([]string{"repair", "plan", "--out", file}, args...)...)
	plan := sure(plan.Decode([]byte(contentOf(file))))
	change(plan)
	put(file, string(sure(plan.Encode())))
	return file
}

func TestNewRecoveryPointsPassOnlyOldSegments(t *testing.T) {
	dir := afterCrash(t, "rolled/broker-2")
	torn := filepath.Join(dir, "plain-2", "00000000000000000070.log")
	put(torn, contentOf(torn)[:len(contentOf(torn))-50])
	timeIndex := filepath.Join(dir, "plain-1", "00000000000000000000.timeindex")
	intact := contentOf(timeIndex)
	fillWithZeros(timeIndex)
	dayBefore := sure(os.Stat(filepath.Join(dir, watermarksName))).ModTime().Add(-24 * time.Hour)
	for _, file := range glob(t, dir, "plain-[12]", "00000000000000000000.*") {
		sure(0, os.Chtimes(file, dayBefore, dayBefore))
	}
	fillWithZeros(filepath.Join(dir, recoveryPointsName))

	runWith(t, []int{0}, "prestart", "--repair", dir)
	requireLines(t, filepath.Join(dir, recoveryPointsName), "plain", 0, 70, 70, 0)
	requireContent(t, timeIndex, intact) // no start rebuilds it now, and retention would date its segment to 1970
}

func TestNewLogStartsKeepEveryDeletion(t *testing.T) {
	for name, damage := range map[string]func(file string){
		"zeroed":     fillWithZeros,
		"empty":      func(file string) { put(file, "") },
		"missing":    func(file string) { take(file) },
		"blank line": func(file string) { put(file, contentOf(file)+"\n") },
		"impossible": func(file string) { put(file, strings.Replace(contentOf(file), " 90", " 9000", 1)) },
		"short log": func(file string) {
			fillWithZeros(file)
			loseEnd(t, filepath.Join(filepath.Dir(file), "purged-0"), 70, 0)
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := afterCrash(t, "single/broker-1")
			file := filepath.Join(dir, logStartsName)
			intact := contentOf(file)
			for _, args := range [][]string{{"repair", "--yes", dir}, {"prestart", "--repair", dir}} {
				put(file, intact)
				damage(file)
				kafsck(args...)
				requireLines(t, file, "purged", 100, 90, 100)
				if name == "short log" {
					return // it cannot be cut again
				}
			}
		})
	}
}

func TestAFilterErasesNoLogStart(t *testing.T) {
	dir := afterCrash(t, "single/broker-1")
	fillWithZeros(filepath.Join(dir, logStartsName))
	runWith(t, []int{0}, "repair", "apply", editedPlan(t, func(*plan.Plan) {}, "--topic", "pay", dir), "--in-place")
	requireLines(t, filepath.Join(dir, logStartsName), "purged", 100, 90, 100)
}

func TestLogsThatAllEndBelowTheirStartKeepIt(t *testing.T) {
	dir := afterCrash(t, "cluster")
	brokers := glob(t, dir, "broker-[123]")
	for _, broker := range brokers {
		loseEnd(t, filepath.Join(broker, "purged-5"), 70, 30)
	}
	loseEnd(t, filepath.Join(brokers[0], "purged-1"), 70, 0)
	before := contentOf(filepath.Join(brokers[0], logStartsName))
	runWith(t, []int{0}, "repair", "apply", editedPlan(t, func(*plan.Plan) {}, "--stopped", dir), "--in-place")
	requireContent(t, filepath.Join(brokers[0], logStartsName), before)
}

func TestUndoneCleaningRestoresNoOlderSegment(t *testing.T) {
	const first = "00000000000000000000"
	for name, c := range map[string]struct {
		vary    func(log string)
		cleaner int64
	}{
		"while it writes": {func(string) {}, 75},
		"after it has renamed the originals for a torn swap": {func(log string) {
			take(filepath.Join(log, first+".log.cleaned"))
			put(filepath.Join(log, first+".log.swap"), contentOf(filepath.Join(log, first+".log"))[:100])
			for _, file := range slices.Concat(glob(t, log, first+".*[gx]"), glob(t, log, "*40.*[gx]")) {
				rename(t, file, file+".deleted")
			}
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			dir := afterCrash(t, "single/broker-1")
			log := filepath.Join(dir, "kv-1")
			want := glob(t, log, "*.log")
			c.vary(log)
			runWith(t, []int{0}, "repair", "apply", editedPlan(t, func(*plan.Plan) {}, "--all", dir), "--in-place")
			if got := glob(t, log, "*.log*"); !slices.Equal(got, want) {
				t.Errorf("the segments are %q, want %q", got, want)
			}
			requireLines(t, filepath.Join(dir, "cleaner-offset-checkpoint"), "kv", 75, c.cleaner)
		})
	}
}

func TestAnEffectThatNoActionStatesFailsThePlan(t *testing.T) {
	withoutEffects := func(p *plan.Plan) {
		for i := range p.Actions {
			p.Actions[i].Effects = nil
		}
	}
	for _, c := range []struct {
		said   string
		damage func(dir string)
		flags  []string
		change func(*plan.Plan)
	}{
		{"consumers would get the deleted offsets 0–99 again", func(dir string) { fillWithZeros(filepath.Join(dir, logStartsName)) }, nil,
			func(p *plan.Plan) { p.Actions[0].Edits[0].Text = new("0\n0\n") }},
		{"new records would get offsets 90–99 again", func(string) {}, []string{"--truncate", "plain-0@90", "--only", "truncate"}, withoutEffects},
		{"would count as unclean", func(dir string) { put(filepath.Join(dir, ".kafka_cleanshutdown"), "") }, []string{"--rescan", "plain-0", "--only", "lower-recovery"}, withoutEffects},
		{"deleted keys may come back", func(string) {}, []string{"--all", "--only", "undo-cleaning"}, func(p *plan.Plan) {
			edits := p.Actions[0].Edits
			at := slices.IndexFunc(edits, func(e plan.Edit) bool { return strings.HasSuffix(e.File, "30.log.deleted") })
			edits[at] = plan.Edit{Op: plan.Rename, File: edits[at].File, To: strings.TrimSuffix(edits[at].File, ".deleted")}
			p.Promises[0].Records = nil
		}},
	} {
		t.Run(c.said, func(t *testing.T) {
			dir := afterCrash(t, "single/broker-1")
			c.damage(dir)
			code, text := prose("repair", "apply", editedPlan(t, c.change, append(c.flags, dir)...), "--in-place")
			if code != exit.Findings || !strings.Contains(text, c.said) {
				t.Errorf("exit code %d, want 1 and %q:\n%s", code, c.said, text)
			}
		})
	}
}

func TestAFailedLogLeavesTheOthersRepairable(t *testing.T) {
	dir := afterCrash(t, "single/broker-1")
	loseEnd(t, filepath.Join(dir, "plain-0"), 90, 30)
	epochs := filepath.Join(dir, "pay-0", "leader-epoch-checkpoint")
	intact := contentOf(epochs)
	fillWithZeros(epochs)
	plan := editedPlan(t, func(p *plan.Plan) {
		p.Promises[slices.IndexFunc(p.Promises, func(x plan.Promise) bool { return x.Partition == "plain-0" })].LogEndOffset++
	}, dir)

	if _, text := prose("repair", "apply", plan, "--in-place"); !strings.Contains(text, "--in-place --skip 1:plain-0") {
		t.Fatalf("no plan without plain-0 is offered:\n%s", text)
	}
	if _, text := prose("repair", "apply", plan, "--in-place", "--skip", "1:plain-0"); !strings.Contains(text, "kafsck salvage --partition plain-0") {
		t.Errorf("the steps do not lead to a salvage of plain-0:\n%s", text)
	}
	requireContent(t, epochs, intact)
	if code, text := prose("repair", dir, "--yes", "--skip", "plain-0"); code != exit.Findings || !strings.Contains(text, "kafsck salvage --partition plain-0") {
		t.Errorf("exit code %d, want 1 and a salvage of plain-0:\n%s", code, text)
	}
}

func TestAPlanForThreeFaultsPassesItsVerification(t *testing.T) {
	runWith(t, []int{0}, "repair", "apply", editedPlan(t, func(*plan.Plan) {}, "--dead", "2", "--stopped", afterCrash(t, "three-faults")), "--in-place")
}

func TestRepairOfOneOfTwoDisks(t *testing.T) {
	dir := afterCrash(t, "two-disks/broker-1")
	first, second := filepath.Join(dir, "d0"), filepath.Join(dir, "d1")
	meta := filepath.Join(second, "meta.properties")
	want := checkpoint.ParseMetaProperties([]byte(contentOf(meta))).DirectoryID
	fillWithZeros(meta)
	runWith(t, []int{0}, "repair", first, second, "--yes", "--confirm", "write-meta-properties")
	if got := checkpoint.ParseMetaProperties([]byte(contentOf(meta))).DirectoryID; got != want {
		t.Errorf("the new directory.id is %q, want %q", got, want)
	}

	fillWithZeros(filepath.Join(first, watermarksName))
	if code, text := prose("repair", filepath.Join(first, watermarksName), "--yes"); code != 0 || !strings.Contains(text, "Broker 1 has another disk, which was not checked") {
		t.Errorf("exit code %d, want 0 and a line on the other disk:\n%s", code, text)
	}
}
