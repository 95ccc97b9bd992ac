package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"kafsck/cli/console"
	"kafsck/cli/repairrun"
	"kafsck/cli/request"
	"kafsck/internal/exit"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/repair/apply"
	"kafsck/repair/plan"
	"kafsck/report/page"
	"kafsck/report/repairs"
	"kafsck/verdict/runbook"
)

type repairApplyOptions struct {
	out, patches        string
	link, resume        bool
	inPlace             bool
	only, skip, confirm []string
	// hasPlanFlags is set if a flag was typed that only a plan takes, and no patch.
	hasPlanFlags bool
}

func newRepairApplyCommand(a *console.App) *cobra.Command {
	o := &repairApplyOptions{}
	cmd := &cobra.Command{
		Use:   "apply {PLAN --in-place | PLAN --patches DIR | PATCH LOGDIR... | PLAN --out DIR}",
		Short: "Apply a plan or a patch, and verify the result",
		Long: `For a plan made from bundles or copies, --patches writes a small file for each
broker. Copy it to that broker, stop the broker, and apply the patch to all its log
directories. For a plan made on the broker itself, use --in-place. Both ways keep the
originals for repair undo.

Only the files that the actions use are read. A patch refuses another broker's
directories, a running broker, and files that have changed.

--out writes each log directory with an action completely into the new DIR, for
inspection or a trial start. Removed bytes are kept in DIR/lost+found.

Before anything changes or DIR appears, the result is checked and its start
predicted. If it differs from what the plan promises, the repair fails.

An action that drops records, or whose correctness cannot be proved, must be
confirmed: with --only or --confirm, or in the plan.

A repair in place reserves its space first, and keeps the originals and a journal
beside or inside each log directory. repair undo reverts it. If it is killed, repeat
the command or undo it; until then, Kafka refuses to use that directory.` + exitHelp(
			"0  done: the result matches the plan, or the patches were written",
			"1  the result does not match the plan, or part of the plan was not applied",
			"2  something could not be read or written: repeat the command, with --resume after --out",
			"4  refused: an input changed, DIR exists or is inside an input, a broker is running, the plan is invalid or the patch is another broker's; nothing was written"),
		Example: `  kafsck repair apply plan.json --patches patches --confirm a3
  kafsck repair apply patches/broker-1.patch /var/lib/kafka/data
  kafsck repair apply plan.json --in-place
  kafsck repair apply plan.json --out repaired`,
		Args: func(cmd *cobra.Command, args []string) error {
			return needArgs(max(len(args), 1), "a PLAN, which kafsck repair plan --out writes, or a PATCH and its log directories")(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			o.hasPlanFlags = firstGiven(cmd.Flags(), "out", "patches", "link", "resume", "only", "skip", "confirm") != ""
			return runVerb(a, cmd, args, o, runRepairApply)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.out, "out", "", "the new directory `DIR` to write to; it must not exist")
	f.StringVar(&o.patches, "patches", "", "write a patch for each broker into the new directory `DIR`, and change nothing")
	f.BoolVar(&o.link, "link", false, "hard-link closed .log files if they cannot be cloned; a change to the result then also changes the input")
	f.BoolVar(&o.resume, "resume", false, "continue an interrupted run")
	f.BoolVar(&o.inPlace, "in-place", false, "change the input directories themselves, keeping the originals and a journal")
	f.StringSliceVar(&o.only, "only", nil, "apply only these actions, by `ID` or kind; this also confirms them")
	f.StringSliceVar(&o.skip, "skip", nil, "leave these actions out, by `ID`, kind or [BROKER:]TOPIC-PARTITION")
	addCommandConfigFlag(f)
	f.StringSliceVar(&o.confirm, "confirm", nil, "confirm these actions, by `ID` or kind")
	return cmd
}

func runRepairApply(ctx context.Context, a *console.App, r *request.Request, o *repairApplyOptions) error {
	switch {
	case o.inPlace && (o.out != "" || o.link || o.resume):
		return exit.Usagef("--in-place cannot be combined with --out, --link or --resume (an interrupted run resumes automatically)")
	case o.patches != "" && (o.inPlace || o.out != "" || o.link || o.resume):
		return exit.Usagef("--patches cannot be combined with --in-place, --out, --link or --resume")
	}
	patch, err := apply.OpenPatch(r.Paths[0])
	if _, damaged := errors.AsType[*apply.Refused](err); damaged {
		return applyFailure(ctx, err)
	}
	if patch != nil {
		defer patch.Close()
		return applyPatch(ctx, a, r, patch, o)
	}
	if len(r.Paths) == 1 && !o.inPlace && o.out == "" && o.patches == "" {
		return exit.Usagef("repair apply needs --in-place, --patches DIR or --out DIR").Hint("%s", r.Usage)
	}
	plan, err := repairrun.ReadPlan(r.Paths[0])
	if err != nil {
		return err
	}
	if len(r.Paths) > 1 {
		return exit.Usagef("%s is no patch, and a plan names its own directories", r.Paths[0]).Hint("%s", visible.Command("kafsck", "repair", "apply", r.Paths[0], "--patches", "patches"))
	}
	if err := plan.Confirm(o.confirm...); err != nil {
		return exit.Usagef("--confirm: %v", err)
	}
	if len(o.only)+len(o.skip) > 0 {
		if err := plan.Select(o.only, o.skip); err != nil {
			return exit.Usagef("%v", err)
		}
	}
	opt := apply.Options{Out: o.out, KeepOut: repairrun.ExistingPaths(plan.Paths), Link: o.link, Resume: o.resume, InPlace: o.inPlace, Command: o.command(r.Paths)}
	if a.Aftermath = console.NothingWritten; o.patches != "" {
		opt.Out = o.patches
		return writePatches(ctx, a, plan, opt, r.CommandConfig)
	}
	if o.inPlace {
		a.Aftermath = console.NothingChanged
		if err := refuseUnwritable(plan, "", r.Paths[0]); err != nil {
			return err
		}
	}
	began := time.Now()
	done, err := applyPlan(ctx, a, plan, opt)
	if failed, isFailed := errors.AsType[*apply.Failed](err); isFailed && plan.Salvaged == nil && plan.Inseparable() == nil {
		again := o.command(r.Paths)
		if !o.inPlace {
			again = append(again, "--out", o.out)
		}
		return &exit.Failure{Bits: exit.Findings, Err: fmt.Errorf("%w. The inputs are unchanged", err), Steps: runbook.AfterFailedRepair(plan, failureOf(failed), again)}
	}
	if locked, isLocked := errors.AsType[apply.Locked](err); isLocked && o.inPlace {
		return &exit.Failure{Bits: exit.Refused, Err: locked, Steps: runbook.AfterLockedRepair(plan)}
	}
	if err != nil {
		return err
	}
	return printApplied(ctx, a, done, time.Since(began), append(o.command(r.Paths), "--patches", "patches"), r.CommandConfig)
}

func failureOf(f *apply.Failed) runbook.Failure {
	return runbook.Failure{Partition: f.Partition, Log: f.Log}
}

// refuseUnwritable refuses a repair in place of a directory that this user cannot change. planCommand writes planFile, or
// is "" if that exists.
func refuseUnwritable(plan *plan.Plan, planCommand, planFile string) error {
	dir := apply.Unwritable(plan)
	if dir == "" {
		return nil
	}
	commands := words.When(planCommand != "", planCommand+", and then ") + visible.Command("kafsck", "repair", "apply", planFile, "--out", "repaired")
	return exit.Refusedf("%s is not writable; nothing was changed. Run this as the directory's owner, or write a repaired copy: %s", dir, commands)
}

// command returns the words that repeat a repair in place.
func (o *repairApplyOptions) command(args []string) []string {
	line := append([]string{"kafsck", "repair", "apply"}, args...)
	if o.inPlace {
		line = append(line, "--in-place")
	}
	for i, names := range [][]string{o.only, o.skip, o.confirm} {
		if len(names) > 0 {
			line = append(line, [...]string{"--only", "--skip", "--confirm"}[i], strings.Join(names, ","))
		}
	}
	return line
}

func printApplied(ctx context.Context, a *console.App, done *plan.Done, lasted time.Duration, patches []string, commandConfig string) error {
	a.Committed(ctx)
	t := &repairs.Applied{Done: done, Patches: &patches, CommandConfig: commandConfig}
	switch {
	case a.JSON:
		j := a.JSONWriter("repair apply")
		j.Applied(done)
		j.Steps(t.Steps())
		j.Summary(&page.Scope{Bytes: done.Files.Bytes, Manifest: done.Plan.Manifest}, a.Bits, false)
		return j.Err()
	case a.Quiet:
		return nil
	}
	if lasted >= 10*time.Second {
		t.Lasted = lasted.Round(time.Second).String()
	}
	return t.Print(a.Stdout)
}

// applyFailure adds the exit code to the error that ended a repair.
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
	if full, ok := errors.AsType[*apply.NoSpace](err); ok {
		return &exit.Failure{Bits: exit.Incomplete, Err: err, Steps: runbook.AfterNoSpace(full.Dirs, full.Bytes, full.Command)}
	}
	return &exit.Failure{Bits: exit.Incomplete, Err: err}
}
