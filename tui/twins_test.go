package tui_test

import (
	"encoding/hex"
	"encoding/json"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/tui"
)

// dumpedRecords returns the record lines of dump --records --json.
func dumpedRecords(args ...string) (lines []string) {
	_, out := run(append([]string{"dump", "--records", "--json"}, args...)...)
	for line := range strings.Lines(out) {
		if strings.HasPrefix(line, `{"type":"record"`) {
			lines = append(lines, line)
		}
	}
	return lines
}

func TestCopiedRecordsAreTheLinesOfDump(t *testing.T) {
	broker := fixture.Unpack(t, "transactions/stage1-killed/broker-2")
	logs, _ := filepath.Glob(filepath.Join(broker, "__transaction_state-*"))
	logs = append(logs, filepath.Join(broker, "tx-orders-0"), fixture.Unpack(t, "unclean-election/stage-b/broker-1/__cluster_metadata-0"))
	decoded := func(lines []string) (objects []map[string]any) {
		if err := json.Unmarshal([]byte("["+strings.Join(lines, ",")+"]"), &objects); err != nil {
			t.Fatal(err)
		}
		return objects
	}
	all := ""
	for _, dir := range logs {
		got, want := tui.RecordLines(t, dir), dumpedRecords("--value-format", "text", dir)
		if len(want) == 0 || !reflect.DeepEqual(decoded(got), decoded(want)) {
			t.Fatalf("%s: %d lines, want %d:\n%.1000s\n%.1000s", dir, len(got), len(want), strings.Join(got, "\n"), strings.Join(want, ""))
		}
		all += strings.Join(got, "")
	}
	for _, field := range []string{`"partition":"tx-orders-0"`, `"controlType":"ABORT"`, `"metadata":{`, `"kind":"transaction-state"`} {
		if !strings.Contains(all, field) {
			t.Errorf("no line has %s", field)
		}
	}
}

func TestCommandOfASearchFindsTheSameRecords(t *testing.T) {
	dir := fixture.Unpack(t, "unclean-election/stage-b/broker-1/unclean-demo-0")
	screen := tui.Typed(t, dir, "/^only.*-\\d$\nx")
	pattern := regexp.MustCompile(`kafsck grep -i -e '(.*?)' -e '(.*?)'`).FindStringSubmatch(screen)
	if pattern == nil {
		t.Fatalf("no command:\n%s", screen)
	}
	if _, count := run("grep", "-c", "-i", "-e", pattern[1], "-e", pattern[2], dir); count != "9\n" {
		t.Errorf("the command does not find the 9 records:\n%s", screen)
	}
}

func TestSearchCoversHeadersAndNamesAWrongCRC(t *testing.T) {
	traced := logtest.Batch{Records: []logtest.Record{{Headers: []logtest.Header{{Key: "trace", Value: []byte("a17")}}}}}
	dir := logtest.Dir(t, "topic t-0 ; segment 0 ; raw hex="+hex.EncodeToString(traced.Encode())+" ; segment 1 ; batch base=1 ; damage batch=0 field=crc flip=1")
	screen := tui.Typed(t, filepath.Join(dir, "t-0"), "/a17\n")
	for _, want := range []string{`1 record with "a17"`, "could not be searched", "the CRC does not match"} {
		if !strings.Contains(screen, want) {
			t.Errorf("no %q in:\n%s", want, screen)
		}
	}
}

func TestMetadataScreenHasTheLineOfHistory(t *testing.T) {
	stages := map[string]string{"unclean-election/stage-b": "lost at least 100 committed records"}
	if fixture.Exhaustive() {
		stages["busy/incident"] = "31 lost at least 13,495 committed records"
	}
	for stage, outcome := range stages {
		dir := fixture.Unpack(t, stage)
		_, history := run("history", "--full", dir)
		if screen := tui.Typed(t, dir, "M"); !strings.Contains(history, outcome) || !strings.Contains(screen, outcome) {
			t.Errorf("%s: want %q in\n%s\n%s", stage, outcome, history, screen)
		}
	}
}

func TestHelpSaysWhatTheQuestionMarkShows(t *testing.T) {
	_, help := run("tui", "--help")
	dir := fixture.Unpack(t, "unclean-election/stage-b")
	if !strings.Contains(help, "? shows the main keys") || !strings.Contains(tui.Typed(t, dir, "?"), "press ? again for all keys") {
		t.Errorf("the help says:\n%s", help)
	}
}
