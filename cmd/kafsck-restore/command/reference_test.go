package command

import (
	"flag"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

var update = flag.Bool("update", false, "write the last section of docs/reference/commands.md")

// The tests of cli write the rest of the page, but cannot import this package.
func TestDocsCommandReference(t *testing.T) {
	const (
		path    = "../../../docs/reference/commands.md"
		heading = "\n## kafsck-restore\n"
	)
	var help, errs strings.Builder
	if code := Main([]string{"--help"}, &help, &errs); code != 0 {
		t.Fatalf("exit code %d: %s", code, errs.String())
	}
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	before, got, _ := strings.Cut(string(page), heading)
	want := "\n```text\n" + strings.TrimRight(help.String(), "\n") + "\n```\n"
	if *update {
		if err := os.WriteFile(path, []byte(before+heading+want), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	if diff := cmp.Diff(got, want); diff != "" {
		t.Errorf("%s is out of date; run make docs (-page +program):\n%s", path, diff)
	}
}
