package cli

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/cli/console"
	"kafsck/cli/request"
	"kafsck/cli/statement"
	"kafsck/format/archive"
	"kafsck/incident/finding"
	"kafsck/internal/exit"
	"kafsck/internal/fixture"
	"kafsck/internal/visible"
)

// No command is parsed here: the request is a plain value, and the folder supplies the rest.
func TestVerdictOnAFolderWithoutACommandLine(t *testing.T) {
	takesAll := map[statement.Flag]bool{}
	for _, row := range statement.Table {
		takesAll[row.Flag] = true
	}
	judge := func(r *request.Request) string {
		t.Helper()
		var out strings.Builder
		a := &console.App{Stdout: &out, Stderr: &out, Opener: &archive.Opener{Context: t.Context()}}
		defer a.Opener.Close()
		r.Verbs = request.Verbs{"": takesAll, "export": takesAll}
		if err := r.Open(a); err != nil {
			t.Fatalf("cannot open the folder: %v", err)
		}
		if err := runVerdict(t.Context(), a, r, &verdictOptions{failOn: finding.Warning}); err != nil || a.Bits&exit.Findings == 0 {
			t.Fatalf("got the error %v and exit code %d, want none and a loss:\n%s", err, a.Bits, &out)
		}
		return strings.Join(strings.Fields(out.String()), " ")
	}
	dir := filepath.Join(t.TempDir(), "incident-1")
	first := &request.Request{Paths: []string{fixture.Unpack(t, "unclean-election/stage-b")}, Keep: dir}
	sure(0, errors.Join(first.State(statement.Down, "2"), first.State(statement.Kafka, "4.4")))
	judge(first)

	second := &request.Request{Paths: []string{dir}}
	text := judge(second)
	for _, want := range []string{"100 committed records of unclean-demo-0", "in force: --down 2 --kafka 4.4"} {
		if !strings.Contains(text, want) {
			t.Errorf("the verdict on the folder lacks %q:\n%s", want, text)
		}
	}
	if got := second.Kafka.String(); got != "4.4" {
		t.Errorf("the request names Kafka %s, want the stored 4.4", got)
	}
	if got, want := second.Command("export", "--lost"), visible.Command("kafsck", "export", "--lost", dir); got != want {
		t.Errorf("got the command %s, want %s, which repeats nothing that the folder has", got, want)
	}
}

func TestRepairLeavesTheEvidenceOfAFolderAlone(t *testing.T) {
	broker := filepath.Join(fixture.Unpack(t, "unclean-election/stage-a"), "broker-1")
	rewrite(t, filepath.Join(broker, "unclean-demo-0", "leader-epoch-checkpoint"), func([]byte) []byte { return []byte("junk") })
	dir := inFolder(t, filepath.Dir(broker))
	want := contentsOf(t, broker)
	expectProse(t, "repair --yes", dir, exit.Usage, "holds evidence, which is not repaired in place")
	requireSameContents(t, "the evidence", contentsOf(t, broker), want)
}

// A script passes a variable that is not set.
func TestEmptyNamesAreRefused(t *testing.T) {
	for _, flag := range []string{"--keep", "--manifest"} {
		expectProse(t, "verdict "+flag+"=", t.TempDir(), exit.Usage, flag+" needs the name")
	}
}
