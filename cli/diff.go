package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"kafsck/cli/console"
	"kafsck/cli/dump"
	"kafsck/cli/input"
	"kafsck/cli/request"
	"kafsck/cli/shard"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/exit"
	"kafsck/logdir"
	"kafsck/report"
	"kafsck/report/diagnosis"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

type diffOptions struct {
	records dump.RecordCount
	all     bool
	// namesCheckpoints is set if every PATH is an offset checkpoint, which stands for its log directory.
	namesCheckpoints bool
}

func newDiffCommand(a *console.App) *cobra.Command {
	o := &diffOptions{}
	cmd := &cobra.Command{
		Use:   "diff PATH...",
		Short: "Compare the replicas of each partition, or copies from before and after",
		Long: `Compare the replicas of each partition: what they have in common, every range
in which they differ, and what kind of difference it is. Each replica is
compared with the leader's, or with all others if there is no leader. For one
partition, it begins with the fork and the records that each side lacks, and
draws the leader epochs of each replica.
Given the same brokers from two moments, it says what has changed: what was
truncated, replaced, deleted, compacted or appended, and which directories are
gone, new or moved. If the files do not show the order, the first PATH is before.

--records shows the last common record, and then those that differ, as git diff
would. They are decoded as in the browser. Without it, no value is printed.

Folders, segments or archives that each hold one log are taken as copies of one
partition, unless their topic ids differ or their names show different partitions.` + pathHelp + exitHelp(
			"0  the replicas agree or only lag, and all changes are ordinary",
			"1  they differ, or a later copy has dropped records that may have been committed,",
			"   has lost a directory, has new damage, has had an unclean election, or has a lower high watermark or log start",
			"2  something could not be read, a leader's disk is not among the inputs, or the logs could not be compared (3: both)"),
		Example: `  kafsck diff leader/ follower/
  kafsck diff copies/
  kafsck diff before/ after/
  kafsck diff --records 5 --partition orders-3 copies/
  kafsck diff --partition orders-3 broker-1/ broker-2/`,
		Args: needPaths,
		RunE: func(cmd *cobra.Command, args []string) error {
			o.namesCheckpoints = !slices.ContainsFunc(args, isOtherThanOffsetCheckpoint)
			return runVerb(a, cmd, args, o, runDiff)
		},
	}
	cmd.Flags().Var(&o.records, "records", "show the first `N` differing records of each side")
	addInputFlags(cmd.Flags())
	addManifestFlag(cmd.Flags())
	addJudgeFlags(cmd.Flags())
	addAllFlag(cmd.Flags(), &o.all)
	addFullFlag(cmd.Flags())
	addShardFlag(cmd.Flags())
	return cmd
}

func isOtherThanOffsetCheckpoint(path string) bool {
	return !strings.HasSuffix(path, "-offset-checkpoint")
}

func runDiff(ctx context.Context, a *console.App, r *request.Request, o *diffOptions) error {
	if o.records > 0 && a.JSON {
		return exit.Usagef("--records cannot be combined with --json").Hint("kafsck dump --records --json --offsets A..B prints the records of a range")
	}
	r.IsView = true
	return judging(diffCase)(ctx, a, r, o)
}

// diffCase runs the verb on discovered inputs.
func diffCase(ctx context.Context, a *console.App, r *request.Request, c *logdir.Case, o *diffOptions, opt incident.Options) error {
	opt.All = o.all
	opt.Compare = true
	opt.CountDifferences = true
	opt.NamedOrder = func(d *logdir.LogDir) int { return slices.Index(r.Paths, d.Input) }
	opt.AmongNamed = r.Input.NamesReplicas()
	opt.DivergencesOnly = opt.Known == nil && !a.JSON && a.Quiet // the steps need the losses
	s, err := openCase(ctx, a, r, c, &r.Input, opt)
	if err != nil {
		return err
	}
	defer s.close()
	if err := input.Unpaired(c, &r.Input); err != nil {
		s.explainErrors()
		return err
	}
	if o.namesCheckpoints && !a.JSON && !a.Quiet {
		fmt.Fprintln(a.Stdout, "note   this compares the logs beside the checkpoints, and not their entries, which kafsck dump shows")
	}
	if o.records > 0 && !a.Quiet {
		schemas := browserSchemas{}.orFound(ctx, a, c)
		s.diffRecords = &diagnosis.DiffRecords{Paths: s.paths, Limit: int64(o.records), Schemas: schemas.registry, Normal: s.paths.Proof || len(s.inc.Refs()) == 1}
	}
	return s.answer(ctx, shard.Question{Verb: "diff"})
}

func diffOutput(s *session, _ shard.Question) verbOutput {
	return verbOutput{
		verb: "diff", judged: true, question: asks("diff"), hasStepLines: true,
		bits: verdict.DiffStatus,
		lines: func(j *report.JSON, p *model.Partition) {
			j.Ruling(p)
			j.Divergences(p)
			j.Changes(p)
		},
		text: func() (func(*model.Partition), func() error) {
			t := &diagnosis.Diff{Paths: s.paths, Scope: &s.scope, Width: columns(s.app.RawOut), ASCII: !utf8Locale(), Records: s.diffRecords}
			t.OnTerminal = console.IsTerminal(s.app.RawOut)
			add := func(p *model.Partition) {
				if s.diffRecords == nil {
					narrate.DropKeys(p)
				}
				t.Add(p)
			}
			return add, func() error { s.explainErrors(); return t.Print(s.app.Stdout) }
		},
	}
}
