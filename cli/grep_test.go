package cli

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/records/export"
)

// searchLine has the fields of JSON lines that the tests of searches compare.
type searchLine struct {
	Type, Partition, File               string
	Offset, LeaderEpoch, TimestampMs    int64
	Broker                              any
	Brokers                             []any
	Key, Value                          []byte
	ValueText                           *string
	Control, NotOnLeader, BelowLogStart bool
	TransactionState, Cause             string
}

func searchLines(t *testing.T, out, lineType string) (lines []searchLine) {
	t.Helper()
	for text := range strings.Lines(out) {
		if !strings.HasPrefix(text, `{"type":"`+lineType+`"`) {
			continue
		}
		var l searchLine
		if err := json.Unmarshal([]byte(text), &l); err != nil {
			t.Fatal(err)
		}
		lines = append(lines, l)
	}
	return lines
}

func TestGrepListsEachRecordOfDumpOnce(t *testing.T) {
	names := []string{"unclean-election/stage-b"}
	if fixture.Exhaustive() {
		names = fixture.Names
	}
	id := func(l searchLine) string {
		return fmt.Sprintf("%s %d %d %d %q %q", l.Partition, l.Offset, l.LeaderEpoch, l.TimestampMs, l.Key, l.Value)
	}
	compared := 0
	for _, name := range names {
		root := t.TempDir()
		fixture.UnpackTo(t, name, root)
		err := filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
			if err != nil || e.Name() != "broker-1" {
				return err
			}
			stage := filepath.Dir(path)
			want := map[string]int{}
			_, out, _ := kafsck("dump", "--json", "--records", "--offsets", "0..", stage)
			for _, l := range searchLines(t, out, "record") {
				if !l.Control {
					want[id(l)] = 1
					want[fmt.Sprint(id(l), l.Broker)] = 1
				}
			}
			got := map[string]int{}
			_, out, _ = kafsck("grep", "--json", "--offsets", "0..", "", stage)
			for _, l := range searchLines(t, out, "record") {
				got[id(l)]++
				for _, b := range l.Brokers {
					got[fmt.Sprint(id(l), b)]++
				}
			}
			if !maps.Equal(got, want) {
				t.Errorf("%s: grep has %d records and holders, which differ from the %d of dump", stage, len(got), len(want))
			}
			compared += len(want)
			requireMarksOfExport(t, stage, searchLines(t, out, "record"), id)
			return fs.SkipDir
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if compared == 0 {
		t.Error("no record was compared")
	}
}

// requireMarksOfExport compares what grep says about each record with the export of the leaders' logs and of what they lack.
func requireMarksOfExport(t *testing.T, stage string, matches []searchLine, id func(searchLine) string) {
	t.Helper()
	byID := map[string]searchLine{}
	for _, l := range matches {
		byID[id(l)] = l
	}
	_, out, _ := kafsck("export", "--json", stage)
	for _, l := range searchLines(t, out, "record") {
		match, found := byID[id(l)]
		state := strings.Replace(l.TransactionState, "hanging", "open", 1)
		agrees := match.TransactionState == state && match.BelowLogStart == l.BelowLogStart && match.NotOnLeader == l.NotOnLeader
		if found && !agrees {
			t.Errorf("%s: grep has %+v, and export %+v", stage, match, l)
		}
	}
	_, out, _ = kafsck("export", "--lost", "--json", stage)
	for _, l := range searchLines(t, out, "record") {
		match, found := byID[id(l)]
		lacksOnlyMarker := l.Cause == export.CauseMarkerLost || l.Cause == export.CauseAbortedLater
		isMarked := match.NotOnLeader || match.BelowLogStart
		if found && isMarked == lacksOnlyMarker {
			t.Errorf("%s: grep has %+v for a lost record with the cause %s", stage, match, l.Cause)
		}
	}
}

func TestGrepMergesReplicasAfterAWrongOffset(t *testing.T) {
	const log = " ; topic t-0 ; segment 0 ; batch ; batch ; batch ; batch\n"
	dir := logtest.Dir(t, "broker 1"+log+"damage batch=1 field=baseoffset flip=20\nbroker 2"+log)
	_, out, _ := kafsck("grep", "v", dir)
	if strings.Count(out, "brokers 1,2") != 3 || strings.Count(out, "\n") != 5 {
		t.Error(out)
	}
}

func TestSearchesReportDamageThatHasNoMatch(t *testing.T) {
	for _, fault := range []string{"batch ; batch ; damage batch=1 field=payload flip=80", "raw zeros=4096 ; batch base=9 ; batch"} {
		dir := logtest.Dir(t, "broker 1 ; topic t-0 ; segment 0 ; batch ; "+fault)
		for _, value := range []string{"v0", "absent"} {
			where := fmt.Sprintf("value == %q", value)
			code, out, errs := kafsck("dump", "--where", where, dir)
			if code != 1 || strings.Contains(out, "every CRC") || !strings.Contains(errs, "could not search") {
				t.Errorf("dump, %s: %d\n%s%s", fault, code, out, errs)
			}
			if code, out, _ := kafsck("grep", "--json", value, dir); code != 2 || len(searchLines(t, out, "unsearched")) != 1 {
				t.Errorf("grep, %s: %d\n%s", fault, code, out)
			}
			if code, _, errs := kafsck("export", "--where", where, dir); code != 1 {
				t.Errorf("export, %s: %d\n%s", fault, code, errs)
			}
		}
	}
}

func TestDumpFirstAndLast(t *testing.T) {
	dir := logtest.Dir(t, `broker 1 ; topic t-0 ; segment 0 ; message magic=1 count=3 codec=gzip ; batch records=3
		segment 6 ; batch records=4 codec=lz4 ; batch records=2 ; segment 12`)
	offsets := func(flags ...string) (list []int64) {
		_, out, _ := kafsck(append([]string{"dump", "--json", "--value-format", "text", dir}, flags...)...)
		for _, l := range searchLines(t, out, "record") {
			if l.ValueText == nil || *l.ValueText != string(l.Value) {
				t.Errorf("offset %d lacks its text", l.Offset)
			}
			list = append(list, l.Offset)
		}
		return list
	}
	for filter, count := range map[string]int{"--full": 12, "--where=offset%2==0": 6, "--offsets=1..7": 7} {
		all := offsets("--records", filter)
		if len(all) != count {
			t.Fatalf("%s: %v", filter, all)
		}
		for _, n := range []int{1, 3, 6, 10, 99} {
			if got := offsets("--first", fmt.Sprint(n), filter); !slices.Equal(got, all[:min(n, count)]) {
				t.Errorf("--first %d %s: %v", n, filter, got)
			}
			if got := offsets("--last", fmt.Sprint(n), filter); !slices.Equal(got, all[max(count-n, 0):]) {
				t.Errorf("--last %d %s: %v", n, filter, got)
			}
		}
	}
}

func TestGrepTakesALongListOfIds(t *testing.T) {
	dir := logtest.Dir(t, "broker 1 ; topic t-0 ; segment 0 ; batch records=40 value=id-%d")
	var ids strings.Builder
	ids.WriteString("\ufeffid-3 \r\n\r\n \r\n")
	for i := range 100_000 {
		fmt.Fprintf(&ids, "id-%d\r\n", 38+i)
	}
	file := filepath.Join(t.TempDir(), "ids.txt")
	write(t, file, ids.String())
	for flags, want := range map[string]string{"-Ff": "11\n", "-wFf": "3\n", "-vwif": "37\n"} {
		if code, out, errs := kafsck("grep", "-c", flags, file, dir); code != 0 || out != want || errs != "" {
			t.Errorf("%s: exit code %d, %q, want %q\n%s", flags, code, out, want, errs)
		}
	}
}
