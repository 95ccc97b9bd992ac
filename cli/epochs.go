package cli

import (
	"cmp"
	"context"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"kafsck/cli/console"
	"kafsck/cli/request"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/logdir"
	"kafsck/report"
	"kafsck/report/diagnosis"
	"kafsck/verdict"
)

type epochsOptions struct {
	all   bool
	ascii bool
}

func newEpochsCommand(a *console.App) *cobra.Command {
	o := &epochsOptions{}
	cmd := &cobra.Command{
		Use:   "epochs PATH...",
		Short: "Compare leader epochs across batches, checkpoints, replicas and metadata",
		Long: `Show the leader epochs of each replica: which offsets carry which epoch in the
batch headers, what leader-epoch-checkpoint contains, how Kafka loads that file,
and the elections in the cluster metadata. Every disagreement is listed with its
likely cause and whether it is normal for a healthy broker. Partitions that agree
are summarised; --all shows them too.

Replicas have diverged if one would truncate its log to follow the other.

A PATH may also be a leader-epoch-checkpoint without its log, under any name.` + pathHelp + exitHelp(
			"0  every epoch checkpoint matches its log, and the replicas agree or only lag",
			"1  a leader-epoch-checkpoint does not match its log, the replicas have diverged,",
			"   a later copy has truncated records that may have been committed,",
			"   or a batch is damaged or has an epoch that nothing confirms",
			"2  something could not be read, or assumed copies have no batch in common (3: both)"),
		Example: `  kafsck epochs copies/
  kafsck epochs --all --partition orders-3 broker-1/ broker-2/`,
		Args: needPaths,
		RunE: func(cmd *cobra.Command, args []string) error { return runVerb(a, cmd, args, o, runEpochs) },
	}
	addInputFlags(cmd.Flags())
	addManifestFlag(cmd.Flags())
	addJudgeFlags(cmd.Flags())
	cmd.Flags().BoolVar(&o.all, "all", false, "show every partition and every epoch")
	cmd.Flags().BoolVar(&o.ascii, "ascii", false, "draw bars with ASCII characters (the default if the locale is not UTF-8)")
	addFullFlag(cmd.Flags())
	return cmd
}

func runEpochs(ctx context.Context, a *console.App, r *request.Request, o *epochsOptions) error {
	r.IsView = true
	return judging(epochsCase)(ctx, a, r, o)
}

// epochsCase runs the verb on discovered inputs.
func epochsCase(ctx context.Context, a *console.App, r *request.Request, c *logdir.Case, o *epochsOptions, opt incident.Options) error {
	// Epochs agree again once lost records are truncated, so the text has to name such a loss.
	opt.Compare = !a.JSON && !a.Quiet
	s, err := openCase(ctx, a, r, c, &r.Input, opt)
	if err != nil {
		return err
	}
	defer s.close()
	s.inc.ExpectChanges()
	s.notUsed(s.inc.MissingPartitions())
	var e *model.Epochs // of the current partition
	bits := func(p *model.Partition) verdict.Status {
		e = p.Epochs()
		for _, failed := range e.Errors {
			same := func(x logdir.PathError) bool { return x.Path == failed.Path }
			if !slices.ContainsFunc(p.Errors, same) { // the partition's own errors may include it already
				p.Errors = append(p.Errors, failed)
				if !slices.ContainsFunc(s.c.Errors, same) {
					s.scope.Errors++
				}
			}
		}
		_, isTruncated := verdict.Truncation(p)
		return verdict.EpochsStatus(e) | verdict.PairingStatus(p) | verdict.StatusOf(isTruncated, false)
	}
	return s.writeOutput(ctx, verbOutput{
		verb: "epochs", bits: bits,
		lines: func(j *report.JSON, p *model.Partition) {
			j.Epochs(p, e)
			j.Changes(p)
		},
		text: func() (func(*model.Partition), func() error) {
			t := &diagnosis.Epochs{Paths: s.paths, Scope: &s.scope, All: o.all || s.paths.Full, Width: columns(a.RawOut), ASCII: o.ascii || !utf8Locale()}
			return func(p *model.Partition) { t.Add(p, e) }, func() error { s.explainErrors(); return t.Print(a.Stdout) }
		},
	})
}

// columns returns the width of the terminal, or 80 if out is not a terminal.
func columns(out io.Writer) int { return cmp.Or(console.TerminalWidth(out), 80) }

// utf8Locale reports whether the locale uses UTF-8. As in POSIX, the first of these variables that is set decides.
func utf8Locale() bool {
	for _, name := range []string{"LC_ALL", "LC_CTYPE", "LANG"} {
		if v := strings.ToLower(os.Getenv(name)); v != "" {
			return strings.Contains(v, "utf-8") || strings.Contains(v, "utf8")
		}
	}
	return false
}
