// Package busytest compares kafsck's answers on a recording of conformance/lab/busy.py with what the
// cluster's clients saw. Only tests import this package.
package busytest

import (
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// Kafsck runs the command.
type Kafsck func(args ...string) (code int, stdout, stderr string)

// record identifies a record: an offset is used again after a fork.
type record struct {
	partition string
	offset    int64
	value     string
}

// line has the fields of kafsck's JSON lines that are judged here.
type line struct {
	Type, Partition, Committed, Cause, Basis, Severity, Code, Summary, Group, Finds string

	From, To, DataRecords *int64
	Offset                int64
	Value                 []byte
	Control, HistoryGone  bool
	Undetermined          bool
	HeldBy                []any
	Skip                  *struct{}
	Lost                  struct{ Committed struct{ UserRecords int } }
}

type judge struct {
	kafsck    Kafsck
	recording string
	*truth
}

// Check judges every stage of a recording, first with its file times and then without.
func Check(t *testing.T, recording string, kafsck Kafsck) {
	j := judge{kafsck, recording, readTruth(t, recording)}
	t.Logf("truth: acknowledged=%d lost=%d skipped=%d", len(j.acked), sum(j.lostAcked), sum(j.skipped))
	checks := map[string]func(*testing.T, string){"healthy": j.healthy, "incident": j.incident, "healed": j.afterwards}
	if j.powerCut {
		checks = map[string]func(*testing.T, string){"healthy": j.healthy, "power": j.beforeStart, "restarted": j.afterwards}
	}
	if j.skipped != nil {
		checks["resumed"] = j.afterwards
	}
	for prefix, check := range checks {
		stages, err := filepath.Glob(filepath.Join(recording, prefix+"*"))
		stages = slices.DeleteFunc(stages, func(path string) bool { return filepath.Ext(filepath.Base(path)) != "" })
		if err != nil || len(stages) == 0 {
			t.Fatalf("no %s stage in %s (%v)", prefix, recording, err)
		}
		for _, stage := range stages {
			t.Run(filepath.Base(stage), func(t *testing.T) { check(t, stage) })
			t.Run(filepath.Base(stage)+" without file times", func(t *testing.T) {
				hideFileTimes(t, stage)
				check(t, stage)
			})
		}
	}
}

func (j judge) healthy(t *testing.T, stage string) {
	for _, l := range j.lines(t, "--json", stage) {
		if l.Type == "loss" && l.Committed != "no" {
			t.Errorf("%s: loss on a healthy cluster (%s, %s)", l.Partition, l.Basis, l.Cause)
		}
		if l.Type == "finding" && (l.Severity == "damage" || l.Severity == "loss") {
			t.Errorf("%s: %s on a healthy cluster: %s", l.Partition, l.Code, l.Summary)
		}
	}
}

func (j judge) incident(t *testing.T, stage string) {
	ranges, offsets := j.losses(t, stage)
	counted := int64(0)
	for _, l := range ranges {
		switch {
		case l.Basis == "copy" && l.DataRecords != nil:
			counted += *l.DataRecords
		case l.To != nil:
			t.Errorf("%s: no holder of offset %d, although the stopped brokers hold every lost record", l.Partition, *l.From)
		}
		if l.Committed == "yes" && l.Cause != "unclean-election" {
			t.Errorf("%s: the cause of the loss at offset %d is %s", l.Partition, *l.From, l.Cause)
		}
	}
	exported, uncommitted := map[record]bool{}, map[record]bool{}
	for _, l := range j.lines(t, "export", "--lost", "--grade", "yes,unknown", stage) {
		if l.Type != "record" || l.Control {
			continue
		}
		if beforeFork(l.Cause) {
			uncommitted[record{l.Partition, l.Offset, ""}] = true
			continue
		}
		r := record{l.Partition, l.Offset, string(l.Value)}
		if exported[r] || j.kept[r] {
			t.Errorf("%v is exported twice (%t) or was kept (%t)", r, exported[r], j.kept[r])
		}
		exported[r] = true
	}
	// The export also has the surviving first records of a transaction whose commit marker is lost. With
	// one transactional producer, they reach up to the lost offsets without a gap.
	for r := range uncommitted {
		next := record{r.partition, r.offset + 1, ""}
		if topicOf(r.partition) != "ledger" || offsets[r] || !uncommitted[next] && !offsets[next] {
			t.Errorf("%s: offset %d is exported, but its transaction does not reach the lost offsets", r.partition, r.offset)
		}
	}
	if counted != int64(len(exported)) {
		t.Errorf("loss counts %d data records, export --lost writes %d", counted, len(exported))
	}
	lost, missed := j.lost(t, stage), 0
	for _, r := range lost {
		if !exported[r] || !offsets[record{r.partition, r.offset, ""}] {
			missed++
		}
	}
	if len(lost) == 0 || missed > 0 {
		t.Errorf("%d of %d lost records were missed", missed, len(lost))
	}
	t.Logf("%d lost records, %d missed; %d exported", len(lost), missed, len(exported))
	j.groups(t, stage)
}

// beforeFork reports whether a cause is that of records that the leader still has, but without their commit marker. The
// final read gets them, because it includes uncommitted records.
func beforeFork(cause string) bool {
	return cause == "commit-marker-lost" || cause == "aborted-by-later-marker"
}

// losses returns the ranges that count as lost, and their offsets. None may be counted twice.
func (j judge) losses(t *testing.T, stage string) (ranges []line, offsets map[record]bool) {
	offsets = map[record]bool{}
	for _, l := range j.lines(t, "loss", "--json", stage) {
		if l.Type != "loss" || l.Committed == "no" {
			continue
		}
		ranges = append(ranges, l)
		// A tail that a clean election dropped shares its offsets with other records. The comparison
		// with the export covers it, record by record.
		if l.From == nil || l.To == nil || l.Basis == "copy" && l.Cause == "not-replicated" {
			continue
		}
		before := len(offsets)
		for o := *l.From; o < *l.To; o++ {
			offsets[record{l.Partition, o, ""}] = true
		}
		if twice := int(*l.To-*l.From) - (len(offsets) - before); twice > 0 {
			t.Errorf("%s: %d offsets from %d on are counted twice", l.Partition, twice, *l.From)
		}
	}
	return ranges, offsets
}

var stateValue = regexp.MustCompile(`state-\d+`)

// lost lists acknowledged records that are known to be lost and that the stage holds. In the event
// topics the final read shows them. The cleaner hides them in state, where the proof is that the
// offset was acknowledged again, and the uncompressed files show what is still held.
func (j judge) lost(t *testing.T, stage string) []record {
	held := map[string]bool{}
	eachFile(t, stage, func(path string) error {
		if !strings.HasSuffix(strings.TrimSuffix(path, ".deleted"), ".log") {
			return nil
		}
		data, err := os.ReadFile(path)
		for _, value := range stateValue.FindAll(data, -1) {
			held[string(value)] = true
		}
		return err
	})
	var lost []record
	earlier := map[record]record{}
	for _, r := range j.acked {
		switch topic, _, _ := strings.Cut(r.partition, "-"); topic {
		case "orders", "ledger", "audit", "jobs":
			if !j.kept[r] {
				lost = append(lost, r)
			}
		case "state":
			offset := record{r.partition, r.offset, ""}
			if replaced, ok := earlier[offset]; ok && held[replaced.value] {
				lost = append(lost, replaced)
			}
			earlier[offset] = r
		}
	}
	return lost
}

func (j judge) lines(t *testing.T, args ...string) []line {
	_, lines := j.run(t, args...)
	return lines
}

// run runs kafsck and returns its exit code and the lines that are judged.
func (j judge) run(t *testing.T, args ...string) (int, []line) {
	code, stdout, stderr := j.kafsck(args...)
	if code < 0 || code > 3 || stdout == "" {
		t.Fatalf("kafsck %v: exit %d\n%s", args, code, stderr)
	}
	var out []line
	for text := range strings.Lines(stdout) {
		switch decode[struct{ Type string }](t, text).Type {
		case "loss", "finding", "record", "verdict", "undetermined", "crash", "group-offset", "commit-gap":
			out = append(out, decode[line](t, text))
		}
	}
	return code, out
}

func decode[T any](t *testing.T, text string) (v T) {
	if err := json.Unmarshal([]byte(text), &v); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	return v
}

// hideFileTimes gives all files one later time until the test ends.
func hideFileTimes(t *testing.T, stage string) {
	copied := time.Now().Add(time.Hour)
	eachFile(t, stage, func(path string) error {
		info, err := os.Stat(path)
		if err != nil {
			return err
		}
		t.Cleanup(func() {
			if err := os.Chtimes(path, time.Time{}, info.ModTime()); err != nil {
				t.Error(err)
			}
		})
		return os.Chtimes(path, time.Time{}, copied)
	})
}

func eachFile(t *testing.T, root string, f func(path string) error) {
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		return f(path)
	})
	if err != nil {
		t.Fatal(err)
	}
}
