package cli

import (
	"encoding/hex"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/internal/lists"
	"kafsck/internal/logtest"
)

func TestCommandsSelectTheSameRecords(t *testing.T) {
	incident := fixture.Unpack(t, "unclean-election/stage-b")
	single := fixture.Unpack(t, "one-broker/single")
	for _, file := range glob(t, single, "users-0", "*.deleted") { // only dump and grep read those
		must(t, os.Remove(file))
	}
	type record struct {
		Offset     int64
		Key, Value []byte
		Control    any
	}
	markers := 0
	selected := func(args ...string) []record {
		all := typedLines[record](t, runWith(t, []int{0}, args...), "record")
		data := lists.Filter(all, func(r record) bool { return r.Control == nil || r.Control == false })
		if args[0] == "grep" && len(data) < len(all) {
			t.Errorf("%q prints markers", args)
		}
		markers += len(all) - len(data)
		for i := range data {
			data[i].Control = nil
		}
		return data
	}
	key := string(selected("export", "--first", "1", single+"/users-0")[0].Key)
	for flags, path := range map[string]string{
		"--key " + key:                        single + "/users-0",
		"--last 2 --key " + key:               single + "/users-0",
		"--first 3":                           single + "/orders-0",
		"--last 3":                            single + "/orders-0",
		"--last 3 --offsets 5..20":            single + "/orders-0",
		"--committed":                         single + "/payments-0",
		"--committed --last 4":                single + "/payments-0",
		"--first 20":                          single + "/payments-0",
		"--last 9":                            single + "/payments-0",
		"--last 9 --where !control":           single + "/payments-0",
		"--last 9 --offsets ..20":             single + "/payments-0",
		"--epochs 0..":                        single + "/payments-0",
		"--lost":                              incident,
		"--lost --last 5":                     incident,
		"--lost --first 5 --broker 1":         incident,
		"--topic un* --broker 1":              incident,
		"--topic un* --broker 2 --times 1:53": incident,
	} {
		args := append(strings.Fields(flags), path)
		want := selected(append([]string{"export"}, args...)...)
		for _, verb := range [][]string{{"dump", "--json", "--records"}, {"grep", "--json", ""}} {
			got := selected(slices.Concat(verb, args)...)
			if len(want) == 0 || !reflect.DeepEqual(got, want) {
				t.Errorf("%s %s: %d records, and export has %d", verb[0], flags, len(got), len(want))
			}
		}
	}
	if markers == 0 {
		t.Error("no selection has a marker, so the test does not show how they count")
	}
}

func TestGrepLastShowsTheEndOfANewerBranch(t *testing.T) {
	const common = "topic t-0 ; segment 0 ; batch base=0 records=3 epoch=0 value=v%d ; "
	const older = "broker 1 ; " + common + "batch base=3 records=2 epoch=0 value=v%d ; segment 5 ; batch base=5 records=4 epoch=0 value=v%d\n"
	for other, want := range map[string]string{
		"":                               "[{7 [1]} {8 [1]}]",
		"batch base=3 records=1 epoch=1": "[{2 [1 2]} {3 [2]} {7 [1]} {8 [1]}]",
		"batch base=3 records=9 epoch=1": "[{10 [2]} {11 [2]}]",
	} {
		type record struct {
			Offset  int64
			Brokers []int32
		}
		dir := logtest.Dir(t, older+"broker 2 ; "+common+other)
		got := typedLines[record](t, runWith(t, []int{0}, "grep", "--json", "--last", "2", "", dir), "record")
		if fmt.Sprint(got) != want {
			t.Errorf("beside %q: got %v, want %s", other, got, want)
		}
	}
}

func TestDumpShowsTheRecordOfOneOffset(t *testing.T) {
	dir := logtest.Dir(t, "topic t-0 ; segment 0 ; batch base=0 records=3 value=v%d")
	expectProse(t, "dump --offsets 1", dir, 0, `"v1"`, `!"v[02]"`)
	expectProse(t, "dump --offsets 1..2", dir, 0, `!"v\d"`)
	if records := ofType(t, runWith(t, []int{0}, "dump", "--json", "--offsets", "1", dir), "record"); len(records) > 0 {
		t.Errorf("JSON has %v without --records", records)
	}
}

func TestSearchesFindWhatAnUnclosedStreamHas(t *testing.T) {
	whole := gzipped(`{"id":"needle-42","total":7}`)
	unclosed := logtest.Batch{Records: logtest.Values(whole[:len(whole)-8])}
	dir := logtest.Dir(t, "topic t-0 ; segment 0 ; raw hex="+hex.EncodeToString(unclosed.Encode()))
	expectProse(t, "grep needle-42", dir, 0, "needle-42.*to its end")
	expectProse(t, "dump --where value.total==7", dir, 0, "needle-42")
	expectProse(t, "grep absent", dir, 2)
	expectProse(t, "dump --where value.total==8", dir, 2)
}

func TestNarrowedExportDoesNotSaveTheRest(t *testing.T) {
	disks := fixture.Unpack(t, "unclean-election/stage-b")
	for _, flags := range []string{"--first 5", "--last 5", "--broker 2", "--key none"} {
		file := t.TempDir() + "/lost.jsonl"
		runWith(t, []int{0}, append(strings.Fields("export --lost "+flags), "--out", file, disks)...)
		if kinds := stepKinds(t, "--saved", file, disks); !slices.Contains(kinds, "save") {
			t.Errorf("after %s, the steps are %v", flags, kinds)
		}
	}
}

func TestHabitsLeadToTheFlagThatWorks(t *testing.T) {
	for typed, want := range map[string]string{"dump -t a": "--topic", "dump --limit 5": "--first", "grep x --from 1": "--times", "--repair": "kafsck repair PATH", "history --since 1": "--times",
		"history --last 5": "--limit", "dump --file": "--files", "dump --bootstrap-server x": "log directory"} {
		if code, _, errs := kafsck(append(strings.Fields(typed), ".")...); code != 64 || !strings.Contains(errs, want) {
			t.Errorf("%s: exit code %d: %s", typed, code, errs)
		}
	}
	segment := fixture.Unpack(t, "one-broker/single") + "/orders-0/" + firstSegment
	expectProse(t, "dump --print-data-log --files", segment, 0, "^Dumping ", "payload: ")
}

func TestShortHelpNamesEverySelector(t *testing.T) {
	for _, verb := range []string{"dump", "grep", "export"} {
		expectProse(t, verb, "--help", 0, strings.Fields("--topic --partition --broker --offsets --times --epochs --key --where --first --last --committed --lost")...)
	}
}
