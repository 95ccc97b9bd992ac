package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

func requireSays(t *testing.T, output string, phrases ...string) {
	t.Helper()
	for _, phrase := range phrases {
		phrase, unwanted := strings.CutPrefix(phrase, "!")
		if strings.Contains(strings.Join(strings.Fields(output), " "), phrase) == unwanted {
			t.Errorf("want %q: %v\n%s", phrase, !unwanted, output)
		}
	}
}

func TestRepairRaisesOnlyAProvedLogStart(t *testing.T) {
	for name, c := range map[string]struct{ epochs, file, says string }{
		"after batches of its epoch": {"0\n1\n0 150\n", "0\n1\npurged 0 150\n", "purged-0 starts at 150"},
		"at a segment":               {"0\n1\n0 180\n", "0\n0\n", "offsets 120–179 of purged-0"},
		"in a later epoch":           {"0\n1\n1 200\n", "0\n0\n", "offsets 120–199 of purged-0"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := fixture.Unpack(t, "everyday/data")
			starts := filepath.Join(dir, "log-start-offset-checkpoint")
			write(t, starts, strings.Repeat("\x00", 17))
			write(t, filepath.Join(dir, "purged-0", "leader-epoch-checkpoint"), c.epochs)
			_, out, errs := kafsck("repair", dir, "--yes")
			requireSays(t, out+errs, c.says, "!clicks-0")
			if got, _ := os.ReadFile(starts); string(got) != c.file {
				t.Errorf("the new file is %q, want %q", got, c.file)
			}
		})
	}
}

func TestServerLogGivesTheIDOfANode(t *testing.T) {
	root := fixture.Unpack(t, "everyday")
	if err := os.Remove(filepath.Join(root, "data", "meta.properties")); err != nil {
		t.Fatal(err)
	}
	_, out, _ := kafsck("--server-log", filepath.Join(root, "server.log"), filepath.Join(root, "data"))
	requireSays(t, out, "broker 1: meta.properties is missing", "!brokers", "!UNDETERMINED")
}

func TestViewsOfAnOpenFolder(t *testing.T) {
	root := fixture.Unpack(t, "unclean-election")
	folder := inFolder(t, "--running", "2", filepath.Join(root, "stage-b"))
	if err := os.CopyFS(filepath.Join(folder, "evidence-2"), os.DirFS(filepath.Join(root, "stage-c"))); err != nil {
		t.Fatal(err)
	}
	for verb, says := range map[string]string{"history": "lost at least 100 committed records", "loss": "100–199 of unclean-demo-0", "epochs": "OK", "diff": "OK"} {
		code, out, _ := kafsck(verb, folder)
		requireSays(t, out, says, "evidence-2, the newest evidence; the incident is still open", "kafsck "+verb+" "+filepath.Join(folder, "evidence-1.kept"))
		if says != "OK" && code != 1 {
			t.Errorf("%s exits with %d", verb, code)
		}
	}
	requireExit(t, 1, "report --out "+filepath.Join(t.TempDir(), "report.md")+" "+folder)
}

// Broker 2 has lost a segment with the latest value of a key, which the other replicas have.
func TestCompactionExplainsNoMissingValue(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "compaction/stage1-clean")
	requirePhrases(t, dir, "rm broker-2/compact-plain-0/00000000000000000097.* && kafsck dump --offsets 106 --topic compact-plain .", "not in this copy", "!by compaction")
	requirePhrases(t, dir, "kafsck dump --offsets 9999 broker-1/compact-plain-0", "not yet written", "Only this copy was read")
}
