package cli

import (
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/testing/fixture"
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
	}
	selected := func(args ...string) []record {
		return typedLines[record](t, runWith(t, []int{0}, args...), "record")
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
	for typed, want := range map[string]string{"dump -t a": "--topic", "dump --limit 5": "--first", "grep x --from 1": "--times", "--repair": "kafsck repair PATH", "history --since 1": "--times"} {
		if code, _, errs := kafsck(append(strings.Fields(typed), ".")...); code != 64 || !strings.Contains(errs, want) {
			t.Errorf("%s: exit code %d: %s", typed, code, errs)
		}
	}
	segment := fixture.Unpack(t, "one-broker/single") + "/orders-0/" + firstSegment
	expectProse(t, "dump --print-data-log --files", segment, 0, "^Dumping ", "payload: ")
}
