package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"kafsck/internal/console"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/repair/apply"
	"kafsck/report"
)

func newRepairUndoCommand(a *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "undo DIR|JOURNAL",
		Short: "Undo repair apply --in-place",
		Long: `Put the originals of an in-place repair back, in all directories of that run. DIR is
the directory that was repaired, or the folder with its originals (DIR.kafsck-ID); a
JOURNAL lies in that folder. Also a run that was stopped half-way is reversed, and an
undo that was stopped goes on.

It refuses when something has written to the directory since (a broker that ran on the
result would lose what it wrote), when an original is missing or not what was moved
aside, and when the directory or its backup was moved. Then nothing is changed.` + exitHelp(
			"0  done: everything is as it was before the repair",
			"2  something could not be read or written: the same command goes on",
			"4  refused: a broker runs, or has run, on the directory; another kafsck does; an original is missing; there is no journal"),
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
		j.Summary(&report.Scope{}, a.Bits, false)
		return j.Err()
	case a.Quiet:
		return nil
	}
	var did []string
	if u.Files > 0 {
		did = append(did, words.Count(u.Files, "file was", "files were")+" put back")
	}
	if u.Taken > 0 {
		did = append(did, words.Count(u.Taken, "file was", "files were")+" taken out that the repair had added")
	}
	if len(did) == 0 {
		fmt.Fprintf(a.Stdout, "NOTHING TO UNDO  the repair of plan %s had been stopped before it moved a file; what it had made is removed\n", u.Plan)
		return nil
	}
	fmt.Fprintf(a.Stdout, "UNDONE  the repair of plan %s: %s\n", u.Plan, strings.Join(did, ", "))
	for _, r := range u.Roots {
		fmt.Fprintf(a.Stdout, "  %s\n", visible.Escape(r))
	}
	return nil
}
