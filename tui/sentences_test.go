package tui_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/cli"
	"kafsck/internal/fixture"
	"kafsck/internal/historytest"
	"kafsck/tui"
)

func rowsOf(t *testing.T, dir string) *historytest.Rows {
	t.Helper()
	rows, err := historytest.AskRows(func(args ...string) (historytest.Output, error) { return historytest.Capture(cli.Main, args), nil }, dir)
	if err != nil {
		t.Fatal(err)
	}
	return rows
}

// clustersIn returns the folders of a recording that have several brokers.
func clustersIn(t *testing.T, recording string) (dirs []string) {
	root := fixture.Unpack(t, recording)
	for _, pattern := range []string{"", "*", "*/*"} {
		folders, _ := filepath.Glob(filepath.Join(root, pattern))
		for _, dir := range folders {
			if brokers, _ := filepath.Glob(filepath.Join(dir, "broker-?")); len(brokers) > 1 {
				dirs = append(dirs, dir)
			}
		}
	}
	return dirs
}

func TestCountsAndOrdersAreThoseOfTheRows(t *testing.T) {
	recordings := []string{"busy/incident", "crashes/crashed-elr", "commits-lost/kafka-4.4", "payloads/stopped"}
	if fixture.Exhaustive() {
		recordings = fixture.All(t)
	}
	checked := 0
	for _, recording := range recordings {
		t.Run(recording, func(t *testing.T) {
			for _, dir := range clustersIn(t, recording) {
				views := map[string]string{}
				_, views["verdict"] = run(dir)
				_, views["table"] = run("--full", dir)
				// Only the command line gives the browser the ends that prestart has kept.
				if kept, _ := filepath.Glob(filepath.Join(dir, "*", "prestart-*.kafsck")); kept == nil {
					views["browser"], _ = tui.Story(t, dir)
				}
				file := filepath.Join(t.TempDir(), "report.md")
				run("report", "--out", file, dir)
				page, _ := os.ReadFile(file) // some inputs get no report
				views["report"] = string(page)
				rows := rowsOf(t, dir)
				for name, text := range views {
					wrong, n := rows.FalseSentences(text)
					if checked += n; wrong != nil {
						t.Errorf("the %s on %s says %s", name, dir, strings.Join(wrong, "\n"))
					}
				}
			}
		})
	}
	if t.Logf("%d sentences checked", checked); checked < 40 {
		t.Error("the patterns no longer match the texts")
	}
}

func TestTheRowsRefuteACountOfAClassAndAnOrderOfIds(t *testing.T) {
	rows := rowsOf(t, fixture.Shared(t, "busy")+"/incident")
	for _, sentence := range []string{
		"NO LEADER 14 partitions have no leader; in 8 of them, electing the wrong replica would lose records",
		"Brokers 1 and 3 crashed one after the other, from 2026-12-25 08:33:49Z.",
		"UNDETERMINED whether more is lost in 4 partitions of safe",
		"LOST at least 13,495 committed records in 30 partitions",
	} {
		if wrong, _ := rows.FalseSentences(sentence); len(wrong) != 1 {
			t.Errorf("%s: got %q, want one false sentence", sentence, wrong)
		}
	}
}

func TestFirstScreenHasFourLinesAboveItsTable(t *testing.T) {
	lines := strings.Split(tui.Typed(t, fixture.Shared(t, "busy")+"/incident", ""), "\n")[1:] // below the title
	for i, want := range []string{"DO NOT START brokers 1 and 3 yet", "LOST: ", "NO LEADER: ", "UNDETERMINED: ", "topic "} {
		if !strings.HasPrefix(strings.TrimSpace(lines[i]), want) {
			t.Fatalf("line %d does not begin with %q:\n%s", i+1, want, strings.Join(lines, "\n"))
		}
	}
}
