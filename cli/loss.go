package cli

import (
	"cmp"
	"context"
	"io"

	"github.com/spf13/cobra"

	"kafsck/cli/console"
	"kafsck/cli/request"
	"kafsck/cli/shard"
	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/exit"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/report"
	"kafsck/report/diagnosis"
	"kafsck/report/page"
	"kafsck/verdict"
)

type lossOptions struct {
	csv bool
}

func newLossCommand(a *console.App) *cobra.Command {
	o := &lossOptions{}
	cmd := &cobra.Command{
		Use:   "loss PATH...",
		Short: "Show which records are lost, whether they were committed, and who still has them",
		Long: `Show the records that are missing from the leader's log. For each range, show the
evidence on whether it was committed (acknowledged to an acks=all producer), which
copies still have it, and which consumer groups are affected. For a partition
without a leader, show what electing each replica would lose. For one partition,
it also draws the leader epochs of each replica. --full gives a table of the
partitions, and with --partition every proof.

With --acks, it begins with what has become of the records in that file, and lists
those that the leader does not have. The file may have only the missing records.

With --topic, a table has the lost offsets of each partition. --csv writes such rows
for all chosen partitions, and the summary to standard error. Server logs alone show
which partitions were truncated, by how many offsets, and after which election.` + pathHelp + exitHelp(
			"0  nothing lost",
			"1  records are lost, may be lost or are only in -stray directories; or there is no leader and every election loses some",
			"2  something could not be read, or the disk of a leader, or of an eligible replica, is not among the inputs (3: both)"),
		Example: `  kafsck loss copies/
  kafsck loss --topic orders --csv copies/ > lost-offsets.csv
  kafsck loss --server-log logs/broker-1.log --server-log logs/broker-2.log.gz copies/
  kafsck loss --topic 'orders*' --acks acks.jsonl copies/broker-1 copies/broker-2`,
		Args: needPaths,
		RunE: func(cmd *cobra.Command, args []string) error { return runVerb(a, cmd, args, o, runLoss) },
	}
	cmd.Flags().BoolVar(&o.csv, "csv", false, "print the lost offsets of each partition as CSV; ranges include both ends")
	addInputFlags(cmd.Flags())
	addManifestFlag(cmd.Flags())
	addJudgeFlags(cmd.Flags())
	addBootstrapFlag(cmd.Flags())
	addFullFlag(cmd.Flags())
	addShardFlag(cmd.Flags())
	return cmd
}

func runLoss(ctx context.Context, a *console.App, r *request.Request, o *lossOptions) error {
	a.CSV = o.csv
	if o.csv && (a.JSON || r.Shard.Count > 0) {
		return exit.Usagef("--csv cannot be combined with --json or --shard")
	}
	if o.csv || r.Bootstrap != "" {
		if err := refuseServerLogsAlone(ctx, a, r, words.If(o.csv, "--csv", "--bootstrap-server")); err != nil {
			return err
		}
	} else if isAnswered, err := answerFromServerLogs(ctx, a, r, "loss"); isAnswered || err != nil {
		return err
	}
	r.IsView = true
	return judging(lossCase)(ctx, a, r, o)
}

// lossCase runs the verb on discovered inputs.
func lossCase(ctx context.Context, a *console.App, r *request.Request, c *logdir.Case, o *lossOptions, opt incident.Options) error {
	opt.Compare, opt.Hanging, opt.CountsKeys = true, true, true
	opt.AnswersAcks = true
	s, err := openCase(ctx, a, r, c, &r.Input, opt)
	if err != nil {
		return err
	}
	defer s.close()
	if acks := s.inc.Acks(); acks != nil {
		s.paths.Acks = page.AckFiles{Name: acks.Name, Records: acks.Records()}
	}
	return s.answer(ctx, shard.Question{Verb: "loss", CSV: o.csv})
}

func lossOutput(s *session, q shard.Question) verbOutput {
	v := verdict.Open(s.inputs, verdict.Question{LossOnly: true})
	var unserved []finding.Finding
	return verbOutput{
		verb: "loss", judged: true, givesVerdict: true, question: asks("loss"), hasStepLines: true,
		bits: func(p *model.Partition) verdict.Status { return v.Add(p).Status },
		narrow: func(closing *verdict.Closing) *verdict.Case {
			ending := s.ending(unserved)
			ending.Closing = closing
			return verdict.Finish(v, ending)
		},
		later: func() {
			unserved = s.inc.LaterFindings() // the other later findings need Options.Files
			s.scope.AddFindings(unserved)
		},
		end: func(j *report.JSON) {
			j.CaseFindings(s.c, unserved)
			j.AckTotals(s.paths.Acks, v.Acked)
		},
		lines: func(j *report.JSON, p *model.Partition) {
			j.Ruling(p)
			j.Losses(p)
			j.Acked(p)
			j.Missed(p, (*model.Missed).MayBeLeadersLoss)
		},
		text: func() (func(*model.Partition), func() error) {
			t := &diagnosis.Losses{Paths: s.paths, Scope: &s.scope, Width: columns(s.app.RawOut), ASCII: !utf8Locale()}
			t.Notes(s.c.Notes)
			printTo := func(w io.Writer) error {
				t.Notes(append(s.inc.LaterNotes(), s.changes()...))
				t.Unserved(unserved)
				s.explainErrors()
				return t.Print(w)
			}
			if !q.CSV {
				return t.Add, func() error { return printTo(s.app.Stdout) }
			}
			// The rows cannot say what the inputs lack, or that a broker must not start, so the summary stays.
			s.paths.ByPartition = false
			rows := diagnosis.NewLossCSV(s.app.Stdout)
			add := func(p *model.Partition) {
				t.Add(p)
				rows.Add(p)
			}
			return add, func() error { return cmp.Or(rows.Flush(), s.app.Flush(), printTo(s.app.Stderr)) }
		},
	}
}
