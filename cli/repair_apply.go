package cli

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"kafsck/cli/internal/console"
	"kafsck/cli/internal/repairrun"
	"kafsck/internal/base/exit"
	"kafsck/repair/apply"
	"kafsck/report"
)

type repairApplyOptions struct {
	out                 string
	link, resume        bool
	inPlace             bool
	only, skip, confirm []string
}

func newRepairApplyCommand(a *console.App) *cobra.Command {
	o := &repairApplyOptions{}
	cmd := &cobra.Command{
		Use:   "apply PLAN --out DIR",
		Short: "Apply a plan to a new directory, and verify the result",
		Long: `Apply a plan made by repair plan. Every input is read once and checked against its
SHA-256 in the plan. Each log directory with an action is written out completely:
unchanged files are cloned if the file system can share blocks, otherwise copied.
Bytes that an action removes are kept in DIR/lost+found, with a manifest.
DIR/repair.json records what was done, and DIR/SHA256SUMS lists the result.

Before DIR appears, the result is checked and its start predicted. If it differs
from what the plan promises, or a start would truncate it, the repair fails and the
result is left in DIR.failed for inspection.

An action that drops records, or whose correctness cannot be proved, must be
confirmed: with --only or --confirm, or in the plan.

DIR must not exist or be inside an input. Inputs are never changed, except with
--in-place: that moves the originals, with a journal, into a folder beside each log
directory, which must be on the same file system. repair undo reverts it. If a run
is killed, repeat the command to finish it or use repair undo; nothing has changed
until the first file is moved. After SIGINT, SIGTERM or SIGHUP, kafsck says what
state it left.` + exitHelp(
			"0  done: the result matches the plan",
			"1  the result does not match the plan, or part of the plan was not applied",
			"2  something could not be read or written: continue with --resume",
			"4  refused: an input changed, DIR exists or is inside an input, a broker is running, the plan is invalid; nothing was written"),
		Example: `  kafsck repair apply plan.json --out repaired
  kafsck repair apply plan.json --out repaired --confirm a3
  kafsck repair apply plan.json --in-place`,
		Args: needArgs(1, "one PLAN, which kafsck repair plan --out writes"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return runRepairApply(cmd.Context(), a, cmd, args[0], o)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.out, "out", "", "the new directory `DIR` to write to; it must not exist")
	f.BoolVar(&o.link, "link", false, "hard-link closed .log files if they cannot be cloned; a change to the result then also changes the input")
	f.BoolVar(&o.resume, "resume", false, "continue an interrupted run")
	f.BoolVar(&o.inPlace, "in-place", false, "change the input directories themselves, keeping a backup and a journal next to each")
	f.StringSliceVar(&o.only, "only", nil, "apply only these actions, by `ID` or kind; this also confirms them")
	f.StringSliceVar(&o.skip, "skip", nil, "leave these actions out, by `ID` or kind")
	f.StringSliceVar(&o.confirm, "confirm", nil, "confirm these actions, by `ID` or kind")
	return cmd
}

func runRepairApply(ctx context.Context, a *console.App, cmd *cobra.Command, name string, o *repairApplyOptions) error {
	switch {
	case o.inPlace && (o.out != "" || o.link || o.resume):
		return exit.Usagef("--in-place cannot be combined with --out, --link or --resume (an interrupted run resumes automatically)")
	case !o.inPlace && o.out == "":
		return exit.Usagef("repair apply needs --out DIR, a directory that does not exist").Hint("%s", cmd.UseLine())
	}
	plan, err := repairrun.ReadPlan(name)
	if err != nil {
		return err
	}
	if err := plan.Confirm(o.confirm...); err != nil {
		return exit.Usagef("--confirm: %v", err)
	}
	if len(o.only)+len(o.skip) > 0 {
		if err := plan.Select(o.only, o.skip); err != nil {
			return exit.Usagef("%v", err)
		}
	}
	a.Aftermath = console.NothingWritten
	if o.inPlace {
		a.Aftermath = console.NothingChanged
	}
	began := time.Now()
	done, err := applyPlan(ctx, a, plan, apply.Options{Out: o.out, KeepOut: repairrun.ExistingPaths(plan.Paths), Link: o.link, Resume: o.resume, InPlace: o.inPlace})
	if _, failed := errors.AsType[*apply.Failed](err); failed && plan.Salvaged == nil && plan.Inseparable() == nil {
		err = fmt.Errorf("%w. The inputs are unchanged. If you did not edit the plan, --skip this partition's actions and use kafsck salvage for it", err)
	}
	if err != nil {
		return err
	}
	a.Committed(ctx)
	switch {
	case a.JSON:
		j := a.JSONWriter("repair apply")
		j.Applied(done)
		j.Summary(&report.Scope{Bytes: done.Files.Bytes, Manifest: plan.Manifest}, a.Bits, false)
		return j.Err()
	case a.Quiet:
		return nil
	}
	lasted := time.Since(began)
	t := &report.Applied{Done: done}
	if lasted >= 10*time.Second {
		t.Lasted = lasted.Round(time.Second).String()
	}
	return t.Print(a.Stdout)
}

// applyFailure gives what ended a repair its exit code.
func applyFailure(ctx context.Context, err error) error {
	if _, ok := errors.AsType[*apply.Refused](err); ok {
		return &exit.Failure{Bits: exit.Refused, Err: err}
	}
	if _, ok := errors.AsType[*apply.Failed](err); ok {
		return &exit.Failure{Bits: exit.Findings, Err: err}
	}
	if ctx.Err() != nil {
		return &exit.Failure{Bits: exit.Interrupted, Err: err}
	}
	return &exit.Failure{Bits: exit.Incomplete, Err: err}
}
