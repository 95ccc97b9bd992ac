package recovery

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"kafsck/cli/console"
	"kafsck/internal/task"
)

// exportWithWarning stands for an export that has one warning among its details.
type exportWithWarning struct {
	Verbs
	bits int
}

func (x exportWithWarning) Execute(_ context.Context, a *console.App, args []string) error {
	a.Bits = x.bits
	a.JSON = slices.Contains(args, "--json")
	a.Warnings = []string{"WARNING markers are lost"}
	_, err := fmt.Fprintln(a.Stdout, "details\n"+a.Warnings[0])
	return err
}

func TestTheWarningsOfAnExportAreShownWithoutItsDetails(t *testing.T) {
	var out strings.Builder
	a := &console.App{Stdout: &out, Stderr: &out}
	r := &recovery{Options: Options{Verbs: exportWithWarning{}}, screen: newScreen(a), app: a}
	if err := r.runVerb(t.Context(), &task.Run{Verb: task.Export, Flags: []string{"--out", "lost.jsonl"}}); err != nil {
		t.Fatal(err)
	}
	if want := "WARNING markers are lost\n\nSaved the records in lost.jsonl.\n"; out.String() != want {
		t.Errorf("the output is %q, want %q", out.String(), want)
	}
}

func TestTheWarningsOfAnIncompleteExportAreShownBesideJSON(t *testing.T) {
	var lines, notes strings.Builder
	a := &console.App{Stdout: &lines, Stderr: &notes, JSON: true}
	r := &recovery{Options: Options{Verbs: exportWithWarning{bits: 1}}, screen: newScreen(a), app: a}
	if err := r.runVerb(t.Context(), &task.Run{Verb: task.Export}); err != nil {
		t.Fatal(err)
	}
	if want := "WARNING markers are lost\n"; notes.String() != want {
		t.Errorf("standard error has %q, want %q", notes.String(), want)
	}
}
