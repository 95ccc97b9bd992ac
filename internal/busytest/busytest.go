// Package busytest compares kafsck's answers on a recording of conformance/lab/busy.py with what the
// cluster's clients saw. kafsck is given the log directories alone. Only tests import this package.
package busytest

import (
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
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
	Type, Partition, Committed, Cause, Basis, Severity, Code, Summary string

	From, To, DataRecords *int64
	Offset                int64
	Value                 []byte
	Control               bool
}

type judge struct {
	kafsck Kafsck
	acked  []record // in the order of acknowledgement
	kept   map[record]bool
}

// Check judges every stage of a recording, first with its file times and then without.
func Check(t *testing.T, recording string, kafsck Kafsck) {
	j := judge{kafsck: kafsck, acked: clientRecords(t, recording, "acks.jsonl"), kept: map[record]bool{}}
	for _, r := range clientRecords(t, recording, "read.jsonl") {
		j.kept[r] = true
	}
	j.addCleanedRecords()
	for prefix, check := range map[string]func(*testing.T, string){"healthy": j.healthy, "incident": j.incident, "healed": j.healed} {
		stages, err := filepath.Glob(filepath.Join(recording, prefix+"*"))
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

// addCleanedRecords adds the kept records that compaction and retention hide from the final read: those
// acknowledged directly before a kept record, at the offset before it.
func (j judge) addCleanedRecords() {
	below := map[string]int64{} // by partition, the offset of the next acknowledged record if that was kept
	for _, r := range slices.Backward(j.acked) {
		if j.kept[r] || r.offset == below[r.partition]-1 {
			j.kept[r], below[r.partition] = true, r.offset
		} else {
			delete(below, r.partition)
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
	exported := map[record]bool{}
	for _, l := range j.lines(t, "export", "--lost", "--grade", "yes,unknown", stage) {
		if l.Type != "record" || l.Control {
			continue
		}
		r := record{l.Partition, l.Offset, string(l.Value)}
		if exported[r] || j.kept[r] {
			t.Errorf("%v is exported twice (%t) or was kept (%t)", r, exported[r], j.kept[r])
		}
		exported[r] = true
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
}

var atLeast = regexp.MustCompile(`at least (\d+) committed records`)

func (j judge) healed(t *testing.T, stage string) {
	ranges, _ := j.losses(t, stage)
	if len(ranges) == 0 {
		t.Error("no trace of the loss was found")
	}
	gone := 0
	for _, r := range j.lost(t, stage) {
		if !strings.HasPrefix(r.partition, "state-") { // the group does not read it, so it leaves no count
			gone++
		}
	}
	_, text, _ := j.kafsck("loss", stage)
	if m := atLeast.FindStringSubmatch(strings.ReplaceAll(text, ",", "")); m != nil && decode[int](t, m[1]) > gone {
		t.Errorf("%q, but only %d were lost", m[0], gone)
	}
	for _, l := range ranges {
		if strings.HasPrefix(l.Partition, "safe-") {
			t.Errorf("%s: loss with min.insync.replicas 2 and clean elections (%s)", l.Partition, l.Cause)
		}
	}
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

// lost lists acknowledged records that are known to be lost and that the stage holds. In orders and
// ledger the final read shows them. The cleaner hides them in state, where the proof is that the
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
		case "orders", "ledger":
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

// lines runs kafsck and returns its loss, finding and record lines.
func (j judge) lines(t *testing.T, args ...string) []line {
	code, stdout, stderr := j.kafsck(args...)
	if code < 0 || code > 3 || stdout == "" {
		t.Fatalf("kafsck %v: exit %d\n%s", args, code, stderr)
	}
	var out []line
	for text := range strings.Lines(stdout) {
		switch decode[struct{ Type string }](t, text).Type {
		case "loss", "finding", "record":
			out = append(out, decode[line](t, text))
		}
	}
	return out
}

func clientRecords(t *testing.T, recording, name string) []record {
	data, err := os.ReadFile(filepath.Join(recording, name))
	if err != nil {
		t.Fatal(err)
	}
	var out []record
	for text := range strings.Lines(string(data)) {
		r := decode[struct {
			Topic, Value string
			Partition    int
			Offset       int64
		}](t, text)
		out = append(out, record{r.Topic + "-" + strconv.Itoa(r.Partition), r.Offset, r.Value})
	}
	return out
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
