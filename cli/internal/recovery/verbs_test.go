package recovery

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"kafsck/cli/internal/console"
	"kafsck/internal/base/task"
)

// exportWithWarning stands for an export that exits with 0, and has one warning among its details.
type exportWithWarning struct{ Verbs }

func (exportWithWarning) Execute(_ context.Context, a *console.App, _ []string) error {
	a.Warnings = []string{"WARNING markers are lost"}
	_, err := fmt.Fprintln(a.Stdout, "details\n"+a.Warnings[0])
	return err
}

func TestTheWarningsOfAnExportAreShownWithoutItsDetails(t *testing.T) {
	var out strings.Builder
	a := &console.App{Stdout: &out, Stderr: &out}
	r := &recovery{Options: Options{Verbs: exportWithWarning{}}, screen: newScreen(a), app: a, lists: map[string]int{}}
	if err := r.runVerb(t.Context(), &task.Run{Verb: task.Export, Flags: []string{"--out", "lost.jsonl"}}); err != nil {
		t.Fatal(err)
	}
	if want := "WARNING markers are lost\n\nSaved the records in lost.jsonl.\n"; out.String() != want {
		t.Errorf("the output is %q, want %q", out.String(), want)
	}
}
