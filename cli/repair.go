package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/cli/repairrun"
	"kafsck/cli/request"
	"kafsck/format/archive"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/exit"
	"kafsck/internal/rofs"
	"kafsck/internal/visible"
	"kafsck/logdir"
	"kafsck/repair"
	"kafsck/repair/apply"
	"kafsck/repair/epochfile"
	"kafsck/report/page"
	"kafsck/report/repairs"
	"kafsck/verdict"
)

func newRepairCommand(a *console.App) *cobra.Command {
	x := &pathRepair{app: a, plan: repairPlanOptions{level: levelFlag(page.LevelBatches), inPlace: true}}
	cmd := &cobra.Command{
		Use:   "repair PATH...",
		Short: "Regenerate checkpoints and indexes, and repair segments",
		Long: `Show what is damaged and how to repair it, ask, repair it in place, and verify the result.
PATH is a log directory of a stopped node, a partition, or the file that Kafka's error names.
The originals are kept for repair undo. For bundles or copies, use repair plan and repair apply.

Without a terminal, nothing is changed unless --yes is given. --yes never covers an
action that drops records or rests on a choice: name those with --confirm.

For a partition or one of its files, no other user topic is read. For any other file,
the log directory is read as with --quick.

With --bootstrap-server, damaged or missing batches are taken from the running leader.
If that cannot work, the log is moved aside and fetched again, which needs --confirm refetch.` + exitHelp(
			"0  repaired, or nothing needs a repair; only the steps permit a start",
			"1  something is not repaired: the steps say what to do",
			"2  something could not be read or written (3: both), or a start can lose records although nothing is left to repair",
			"4  refused: a broker is running, or a file changed meanwhile"),
		Example: `  kafsck repair /var/lib/kafka/data
  kafsck repair /var/lib/kafka/data/orders-0/leader-epoch-checkpoint --yes
  kafsck repair undo /var/lib/kafka/data`,
		SuggestionsMinimumDistance: 2,
		SuggestFor:                 []string{"checkpoint", "fix", "rebuild", "recover", "regenerate"},
		Args:                       needArgs(math.MaxInt, "a PATH: a log directory, a partition, or the file that Kafka's error names"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if filepath.Base(args[0]) == args[0] && len(cmd.SuggestionsFor(args[0])) > 0 {
				x.mistyped = noCommand(cmd, args)
			}
			r, err := readRequest(cmd, args) // not opened, or a folder's evidence would take the place of the PATH
			if err != nil {
				return err
			}
			return x.run(cmd.Context(), r)
		},
	}
	f := cmd.Flags()
	f.BoolVarP(&x.yes, "yes", "y", false, "apply the actions that need no confirmation, without asking")
	f.BoolVarP(&x.dryRun, "dry-run", "n", false, "show the plan with every entry of each new checkpoint, and change nothing")
	f.StringSliceVar(&x.confirm, "confirm", nil, "confirm these actions, by `KIND` or id")
	f.StringSliceVar(&x.plan.skip, "skip", nil, "leave these actions out, by `KIND`, id or [BROKER:]TOPIC-PARTITION")
	addKafkaFlag(f, "the `RELEASE` of Kafka that will run on the result (default: inferred from the files)")
	addInputFlags(f)
	addJudgeFlags(f)
	addBootstrapFlag(f)
	f.StringVar(&x.aside, asideFlag, "", "with --bootstrap-server: move the logs that are fetched again into this `FOLDER` on another disk")
	addRemoteSegmentsFlag(f)
	addFullFlag(f)
	cmd.AddCommand(newRepairEpochsCommand(a))
	cmd.AddCommand(newRepairPlanCommand(a))
	cmd.AddCommand(newRepairApplyCommand(a))
	cmd.AddCommand(newRepairUndoCommand(a))
	wrapArgErrors(cmd)
	return cmd
}

type repairEpochsOptions struct {
	out      string
	with     []string
	source   string
	keepTail bool
	changed  bool
}

func newRepairEpochsCommand(a *console.App) *cobra.Command {
	o := &repairEpochsOptions{}
	cmd := &cobra.Command{
		Use:    "epochs PATH --out DIR [--with PATH...]",
		Short:  "Write only leader-epoch-checkpoint files; repair plan covers these too",
		Hidden: true,
		Long: `Regenerate leader-epoch-checkpoint from the batch headers of all segments. For
offsets whose batches were compacted, expired or moved to remote storage, entries
are merged in from the old file and from other replicas. Another replica's entry is
used only below the last batch that both logs hold, and never where this log's
batches carry a different epoch. Rejected entries are listed, and no replica's file
is copied as it is. A tiered log needs the epochs of its remote part, from
__remote_log_metadata, another replica or --remote-segments.

PATH is a partition directory, a log directory, or a folder of brokers. Replicas
below PATH are used as evidence for each other; --with adds more.

Only checkpoints are written: DIR/t-0/leader-epoch-checkpoint, or for a folder of
brokers DIR/broker-1/t-0/leader-epoch-checkpoint. DIR must not exist. Every
partition directory gets one, even if its old file is correct; with --changed, only
those where Kafka would load different epochs from the two files.

Inputs are opened read-only and never changed.` + exitHelp(
			"0  done: the files were written, or with --changed all are already correct",
			"2  something could not be read (nothing is written if a checkpoint depends on it), or a name cannot be written",
			"4  refused: DIR exists or is inside an input, a broker is running on PATH, an input changed since or while it was read, no input has the epochs of a remote part"),
		Example: `  kafsck repair epochs copies/broker-1/orders-0 --out repaired --with copies/broker-2
  kafsck repair epochs copies/ --out repaired --partition 'orders-*'
  kafsck repair epochs copies/broker-1/orders-0 --out repaired --source headers`,
		Args: needArgs(1, "one PATH: a partition directory, a log directory, or a folder of brokers"),
		RunE: func(cmd *cobra.Command, args []string) error { return runVerb(a, cmd, args, o, runRepairEpochs) },
	}
	f := cmd.Flags()
	f.StringVar(&o.out, "out", "", "the new directory `DIR` to write to; it must not exist. - prints a single file")
	f.StringArrayVar(&o.with, "with", nil, "also use the replicas in this `PATH` as evidence (repeatable)")
	f.StringVar(&o.source, "source", "merge", "\"`headers`\" takes entries only from the batches; \"merge\" also uses the old file and other replicas")
	f.BoolVar(&o.keepTail, "keep-empty-tail", false, "keep the entry of a leader that has written nothing (it starts at the log end)")
	f.BoolVar(&o.changed, "changed", false, "write only the files whose epochs differ from those that Kafka loads now")
	addRemoteSegmentsFlag(f)
	addInputFlags(f)
	return cmd
}

func runRepairEpochs(ctx context.Context, a *console.App, r *request.Request, o *repairEpochsOptions) error {
	switch {
	case o.out == "":
		return exit.Usagef("repair epochs needs --out DIR, a directory that does not exist").Hint("%s", r.Usage)
	case o.source != "merge" && o.source != "headers":
		return exit.Usagef("--source %s: want headers or merge", o.source)
	case o.source == "headers" && len(o.with) > 0:
		return exit.Usagef("--with cannot be used with --source headers, which ignores other replicas")
	case o.source == "headers" && len(r.Remote) > 0:
		return exit.Usagef("--remote-segments cannot be used with --source headers, which reads only the local batches")
	case o.out == standardOutput && a.JSON:
		return exit.Usagef("--out - and --json both write to standard output; give one of them")
	}
	if err := input.RefuseArchives(slices.Concat(r.Paths, o.with)); err != nil {
		return err
	}
	if info, err := os.Stat(r.Paths[0]); err == nil && !info.IsDir() {
		return exit.Usagef("%s is a file; give its partition directory", r.Paths[0])
	}
	a.Aftermath = console.NothingWritten
	inputs := slices.Concat(r.Paths, o.with)
	var keepOut []string
	for _, in := range inputs {
		if host, err := archive.RealPath(in); err == nil {
			keepOut = append(keepOut, host)
		}
	}
	if err := apply.MayCreate(o.out, keepOut); err != nil && o.out != standardOutput {
		return refusalOrFailure(err)
	}
	c, err := input.DiscoverWithMetadata(a, inputs, &r.Input)
	if err != nil {
		return err
	}
	return repairEpochsCase(ctx, a, r, c, o, keepOut)
}

// refusalOrFailure gives a refusal its exit code.
func refusalOrFailure(err error) error {
	if _, ok := errors.AsType[*apply.Refused](err); ok {
		return &exit.Failure{Bits: exit.Refused, Err: err}
	}
	return &exit.Failure{Bits: exit.Incomplete, Err: err}
}

// repairEpochsCase runs the verb on discovered inputs. The first entry of keepOut is the location of the PATH.
func repairEpochsCase(ctx context.Context, a *console.App, r *request.Request, c *logdir.Case, o *repairEpochsOptions, keepOut []string) error {
	t := &repairrun.EpochTargets{Root: keepOut[0]}
	in := r.Input
	in.Partitions = t.Selected(c, &r.Input)
	if len(in.Partitions) == 0 {
		c.Close()
		if len(c.Errors) > 0 {
			return &exit.Failure{Bits: exit.Incomplete, Err: c.Errors[0]}
		}
		if !r.IsFiltered() {
			return fmt.Errorf("no partition directory to repair in %s", r.Paths[0])
		}
		return exit.Usagef("no partition directory of %s matches --topic and --partition", r.Paths[0])
	}
	remote, err := r.Remote.Read(a, c)
	if err != nil {
		c.Close()
		return err
	}
	s, err := openCase(ctx, a, r, c, &in, incident.Options{RemoteSegments: remote})
	if err != nil {
		return err
	}
	defer s.close()
	opt := repair.EpochOptions{HeadersOnly: o.source == "headers", KeepEmptyTail: o.keepTail}
	var files []page.RepairedFile
	var refusal error
	var aside []logdir.PathError // reported, but the checkpoints can be written all the same
	unread := slices.DeleteFunc(s.errors(), func(e logdir.PathError) bool {
		if repairrun.IsUnselected(c, &in, e.Path) {
			return true
		}
		beside := repairrun.IsUnrelatedLink(c, e.Path) || rofs.IsBadSectors(e)
		if beside {
			aside = append(aside, e)
		}
		return beside
	})
	for p := range s.partitions(ctx, func(*model.Partition) verdict.Status { return 0 }) {
		for _, e := range p.Errors {
			if rofs.IsBadSectors(e) {
				aside = append(aside, e)
			} else {
				unread = append(unread, e)
			}
		}
		if len(unread) > 0 {
			continue
		}
		for _, cp := range p.Copies {
			if cp.Log == nil || !epochfile.Regenerates(cp) || !t.Holds(cp.Log.Partition) {
				continue
			}
			plan, err := repair.PlanEpochs(ctx, p, cp, opt)
			if _, isRefused := errors.AsType[*epochfile.NoRemoteEpochs](err); isRefused {
				refusal = cmp.Or(refusal, fmt.Errorf("%s: nothing was written: %w", s.paths.Typed(cp.Dir), err))
				continue
			}
			if err != nil {
				unread = append(unread, logdir.PathError{Path: cp.Dir, Err: err})
				break
			}
			plan.Notes = append(plan.Notes, repairrun.RunningBrokerNotes(plan)...)
			files = append(files, s.paths.RepairedFile(p, plan))
		}
	}
	s.progress.Finish()
	if ctx.Err() != nil {
		return exit.ErrInterrupted
	}
	var stop error
	switch {
	case len(unread) > 0 && !slices.ContainsFunc(unread, func(e logdir.PathError) bool { return !epochfile.Changed(e.Err) }):
		files, a.Bits = nil, a.Bits&^exit.Incomplete
		stop = &exit.Failure{Bits: exit.Refused, Err: errors.New("an input changed while it was read; nothing was written")}
	case len(unread) > 0:
		a.Fail(exit.Incomplete)
		files = nil
		stop = &exit.Failure{Bits: exit.Incomplete, Err: errors.New("nothing was written, because some inputs could not be read")}
	case refusal != nil:
		files = nil
		stop = &exit.Failure{Bits: exit.Refused, Err: refusal}
	case o.out == standardOutput:
		return printEpochFile(a, files, aside, o.changed)
	default:
		var unwritable []logdir.PathError
		files, unwritable = t.Writable(files)
		if aside = append(aside, unwritable...); len(aside) > 0 {
			a.Fail(exit.Incomplete)
		}
		if err := t.Write(o.out, o.changed, append(keepOut, repairrun.ParentDirs(c)...), files); err != nil {
			stop = refusalOrFailure(err)
		} else {
			ctx = a.Committed(ctx)
		}
	}
	return printRepairedEpochs(ctx, a, s, files, append(aside, unread...), stop, o.out)
}

func printRepairedEpochs(ctx context.Context, a *console.App, s *session, files []page.RepairedFile, unread []logdir.PathError, stop error, out string) error {
	if f, ok := errors.AsType[*exit.Failure](stop); ok {
		a.Bits |= f.Bits
		for i := range files {
			files[i].Written = ""
		}
	}
	if !a.JSON || stop == nil {
		a.ComplainAll(unread)
	}
	switch {
	case a.JSON:
		j := a.JSONWriter("repair epochs")
		j.Notes(s.c.Notes)
		j.Errors(unread)
		for i := range files {
			j.RepairedEpochs(files[i].Plan, files[i].Written)
		}
		if stop != nil {
			j.Errors([]logdir.PathError{{Path: out, Err: stop}})
		}
		j.Summary(&s.scope, a.Bits, false)
		if err := finishError(ctx, j.Err()); err != nil {
			return err
		}
		return stop
	case stop != nil || a.Quiet:
		return stop
	}
	t := &repairs.RepairedEpochs{Paths: s.paths, Scope: &s.scope, Out: out, Files: files}
	return finishError(ctx, t.Print(a.Stdout))
}

// standardOutput is the value of --out that prints the file.
const standardOutput = "-"

// printEpochFile prints the only new file, and its doubts on standard error.
func printEpochFile(a *console.App, files []page.RepairedFile, unread []logdir.PathError, onlyChanged bool) error {
	if onlyChanged {
		files = slices.DeleteFunc(files, func(f page.RepairedFile) bool { return !f.Plan.Changed })
	}
	if len(files) > 1 {
		return exit.Usagef("--out - prints one file, but there are %d", len(files)).Hint("name one partition directory, or give --out DIR")
	}
	if len(unread) > 0 {
		a.Fail(exit.Incomplete)
		a.ComplainAll(unread)
	}
	if len(files) == 0 {
		return nil
	}
	plan := files[0].Plan
	if plan.Live {
		return &exit.Failure{Bits: exit.Refused, Err: fmt.Errorf("a running broker has locked the log directory of %s, so its epochs can still change", plan.Dir)}
	}
	for _, doubt := range slices.Concat(plan.Unknown, plan.Notes, []string{plan.Warning}) {
		if doubt != "" {
			fmt.Fprintln(a.Stderr, "kafsck: "+visible.Escape(doubt))
		}
	}
	_, err := a.Stdout.Write(plan.Text())
	return err
}
