package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"kafsck/cli/console"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/repair/apply"
	"kafsck/report/page"
)

func newRepairUndoCommand(a *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "undo DIR|JOURNAL",
		Short: "Undo a patch or repair apply --in-place",
		Long: `Restore the originals in all directories of an in-place repair. DIR is the repaired
directory or file, or the folder with the originals (DIR.kafsck-ID), which holds the
JOURNAL. A half-finished repair can be undone too, and an interrupted undo resumes.

It refuses, and changes nothing, if anything has written to the directory since (a
broker would lose what it wrote), if an original is missing or has changed, or if
the directory or its backup was moved.` + exitHelp(
			"0  done: everything is as it was before the repair",
			"2  something could not be read or written: repeat the command to continue",
			"4  refused: a broker is running, or has run, on the directory; another kafsck is using it; an original is missing; there is no journal"),
		Example: `  kafsck repair undo /var/lib/kafka/data`,
		Args:    needArgs(1, "the directory that was repaired in place, or its journal"),
		RunE:    func(cmd *cobra.Command, args []string) error { return runRepairUndo(cmd.Context(), a, args[0]) },
	}
}

type undoneLine struct {
	Type  string   `json:"type"` // "repair-undone"
	Plan  string   `json:"plan"`
	Roots []string `json:"roots"`
	Files int      `json:"files"`
	Taken int      `json:"takenOut"` // files that the repair had added
}

func runRepairUndo(ctx context.Context, a *console.App, path string) error {
	a.Aftermath = console.NothingChanged
	u, err := apply.Undo(ctx, path)
	if err != nil {
		return applyFailure(ctx, err)
	}
	a.Committed(ctx)
	switch {
	case a.JSON:
		j := a.JSONWriter("repair undo")
		j.Line(undoneLine{"repair-undone", u.Plan, u.Roots, u.Files, u.Taken})
		j.Summary(&page.Scope{}, a.Bits, false)
		return j.Err()
	case a.Quiet:
		return nil
	}
	var did []string
	if u.Files > 0 {
		did = append(did, words.Count(u.Files, "file was", "files were")+" restored")
	}
	if u.Taken > 0 {
		did = append(did, words.Count(u.Taken, "file was", "files were")+" removed (added by the repair)")
	}
	if len(did) == 0 {
		fmt.Fprintf(a.Stdout, "NOTHING TO UNDO  the repair of plan %s was stopped before it moved any file; its temporary files were removed\n", u.Plan)
		return nil
	}
	fmt.Fprintf(a.Stdout, "UNDONE  the repair of plan %s: %s\n", u.Plan, strings.Join(did, ", "))
	for _, r := range u.Roots {
		fmt.Fprintf(a.Stdout, "  %s\n", visible.Escape(r))
	}
	return nil
}
