package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"kafsck/internal/fixture"
)

// forEachReleasedFolder runs a test on the incident folders that a release left in one state. The incident is an
// unclean election that lost 30 records. Later bundles are in before-restore and after-restore.
func forEachReleasedFolder(t *testing.T, state string, test func(t *testing.T, folder string)) {
	forEachRelease(t, completeReleases[4:], func(t *testing.T, r release) {
		t.Chdir(fixture.UnpackReleased(t, r.fixture+"-folders"))
		for _, folder := range []string{"from-copies-" + state, "from-bundles-" + state} {
			t.Run(folder, func(t *testing.T) { test(t, folder) })
		}
	})
}

func requireClosingLine(t *testing.T, output string, want map[string]any) {
	t.Helper()
	all := lines(t, output)
	i := slices.IndexFunc(all, func(line map[string]any) bool { return line["type"] == "closing" })
	if i < 0 {
		t.Fatalf("no closing check:\n%s", output)
	}
	for field, value := range want {
		if all[i][field] != value {
			t.Errorf("%s is %v, want %v", field, all[i][field], value)
		}
	}
}

func TestReleasedOpenFolderHasItsRecords(t *testing.T) {
	forEachReleasedFolder(t, "kept", func(t *testing.T, folder string) {
		if out := requireExit(t, 1, "--json "+folder); !strings.Contains(out, `"kind":"start"`) {
			t.Errorf("the steps do not lead to the start:\n%s", out)
		}
		requireExit(t, 0, "export --lost --out "+folder+".jsonl "+folder)
		if records := exportedRecords(t, folder+".jsonl"); len(records) != 30 {
			t.Errorf("%d records were exported, want 30", len(records))
		}
	})
}

func TestReleasedFolderStaysOpenUntilTheRestore(t *testing.T) {
	forEachReleasedFolder(t, "exported", func(t *testing.T, folder string) {
		if err := os.CopyFS(folder+"/evidence-2", os.DirFS("before-restore")); err != nil {
			t.Fatal(err)
		}
		_, out, _ := kafsck("--close", "--json", folder)
		requireClosingLine(t, out, map[string]any{"closed": false, "missing": json.Number("30")})
	})
}

func TestReleasedFolderClosesAfterTheRestore(t *testing.T) {
	forEachReleasedFolder(t, "restored", func(t *testing.T, folder string) {
		if err := os.CopyFS(folder+"/evidence-2", os.DirFS("after-restore")); err != nil {
			t.Fatal(err)
		}
		requireClosingLine(t, requireExit(t, 0, "--close --json "+folder), map[string]any{"closed": true, "restored": json.Number("30")})
	})
}

func TestReleasedClosedFolderStaysClosed(t *testing.T) {
	forEachReleasedFolder(t, "closed", func(t *testing.T, folder string) {
		requireClosingLine(t, requireExit(t, 0, "--json "+folder), map[string]any{"closed": true, "restored": json.Number("30")})
		requireExit(t, 0, "report --out "+folder+".md "+folder)
		requireExit(t, 0, "--known "+folder+" after-restore")
	})
}

func TestReleasedFolderOfRecoverSuppliesItsNodesAndChecksums(t *testing.T) {
	withReleasedFiles(t, completeReleases[5:], func(t *testing.T) {
		// Each call of this command fails, so the run has to name every node that the folder remembers.
		_, out, errs := kafsck("recover", "recovering", "--via", "false")
		for _, host := range []string{"kafka-1", "kafka-2", "kafka-3"} {
			if !strings.Contains(out+errs, host) {
				t.Errorf("%s was not called:\n%s%s", host, out, errs)
			}
		}
		requireExit(t, 0, "export --lost --out again.jsonl recovering")
		if records := exportedRecords(t, "again.jsonl"); len(records) != 100 {
			t.Errorf("%d records were exported, want 100", len(records))
		}
		if err := os.Remove("recovering/evidence-1/broker-1.tails.kafsck"); err != nil {
			t.Fatal(err)
		}
		if _, out, errs := kafsck("recovering"); !strings.Contains(out+errs, "broker-1.tails.kafsck") {
			t.Errorf("the checksums do not show the missing file:\n%s%s", out, errs)
		}
	})
}

// The export says itself that its records are unproved, so no step sends them even if it has the name of lost records.
func TestReleasedExportOfUnprovedRecordsClosesItsFolder(t *testing.T) {
	for _, name := range []string{"unproved.jsonl", "lost.jsonl"} {
		withReleasedFiles(t, []release{releaseWithUnproved, currentRelease}, func(t *testing.T) {
			if err := os.Rename("unproved/unproved.jsonl", "unproved/"+name); err != nil {
				t.Fatal(err)
			}
			out := requireExit(t, 0, "--close --json unproved")
			requireClosingLine(t, out, map[string]any{"closed": true, "unprovedTransactions": json.Number("1")})
			if strings.Contains(out, `"kind":"restore"`) {
				t.Errorf("a step restores the unproved records:\n%s", out)
			}
		})
	}
}

// acceptAsReleased stores an --accept-loss as release 2b8ba7c6 did, on the newest evidence of a folder.
func acceptAsReleased(t *testing.T, folder string) {
	t.Helper()
	today := folder + "-today"
	if err := os.CopyFS(today, os.DirFS(folder)); err != nil {
		t.Fatal(err)
	}
	kafsck("--accept-loss", "*", today)
	answers, _ := filepath.Glob(today + "/stated-*/flags.json")
	text, _ := os.ReadFile(answers[len(answers)-1])
	var stored []map[string]any
	if err := json.Unmarshal(text, &stored); err != nil {
		t.Fatal(err)
	}
	delete(stored[0], "scope")
	delete(stored[0], "round")
	text, _ = json.Marshal(stored)
	if err := os.CopyFS(folder+"/stated-9", fstest.MapFS{"flags.json": {Data: text}}); err != nil {
		t.Fatal(err)
	}
}

func TestReleasedAcceptanceIsHonoured(t *testing.T) {
	for _, isGivenFirst := range []bool{true, false} {
		forEachReleasedFolder(t, "exported", func(t *testing.T, folder string) {
			if isGivenFirst {
				acceptAsReleased(t, folder)
			}
			if err := os.CopyFS(folder+"/evidence-2", os.DirFS("before-restore")); err != nil {
				t.Fatal(err)
			}
			if !isGivenFirst {
				acceptAsReleased(t, folder)
			}
			_, out, _ := kafsck("--close", "--json", folder)
			requireClosingLine(t, out, map[string]any{"missing": json.Number("0"), "accepted": json.Number("30")})
		})
	}
}
