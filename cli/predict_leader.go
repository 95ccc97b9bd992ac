package cli

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"kafsck/broker"
	"kafsck/cli/console"
	"kafsck/cli/request"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/predict"
	"kafsck/internal/exit"
	"kafsck/internal/outfile"
	"kafsck/logdir"
	"kafsck/repair"
	"kafsck/report"
	"kafsck/report/election"
	"kafsck/verdict"
)

type predictLeaderOptions struct {
	withRepair string
	out        string
	all        bool
}

func newPredictLeaderCommand(a *console.App) *cobra.Command {
	o := &predictLeaderOptions{}
	cmd := &cobra.Command{
		Use:   "leader PATH...",
		Short: "Compare what electing each replica would lose",
		Long: `Try each replica of a partition as its leader, and show where the others would
truncate, which records would be lost and whether they were committed, which
transactions and consumer groups would break, and how much would be fetched again.
One replica is recommended, with the steps to elect it. Nothing is changed.

Leader epochs decide truncation, so each prediction is made twice: with the
leader-epoch-checkpoint files as they are, and as "kafsck repair epochs" would
write them. If the results differ, these files decide which records survive.

The inputs must be current copies of the disks. The text omits partitions whose
leader can stay and whose followers drop nothing.` + pathHelp + exitHelp(
			"0  the recommended leader loses nothing, and the epoch files are right",
			"1  some partition has no safe leader, a follower keeps records that differ from its leader's, or the epoch files",
			"   decide which records survive",
			"2  something could not be read, or a replica that leads or may be elected cleanly is not among the inputs",
			"   (3: both)",
			"4  refused: the --out directory exists or is inside a PATH"),
		Example: `  kafsck predict leader copies/
  kafsck predict leader --partition orders-3 broker-1/ broker-2/ broker-3/
  kafsck predict leader --with-repair epochs --partition orders-3 copies/
  kafsck predict leader --kafka 1.1 copies/`,
		Args: needPaths,
		RunE: func(cmd *cobra.Command, args []string) error { return runVerb(a, cmd, args, o, runPredictLeader) },
	}
	addInputFlags(cmd.Flags())
	addManifestFlag(cmd.Flags())
	addJudgeFlags(cmd.Flags())
	addKafkaFlag(cmd.Flags(), "release of the brokers, such as 3.9: it decides how followers truncate")
	cmd.Flags().StringVar(&o.withRepair, "with-repair", "", "predict as if the leader-epoch-checkpoint files had been repaired first; the only value is \"`epochs`\"")
	cmd.Flags().BoolVar(&o.all, "all", false, "show every partition, including those where nothing is at stake")
	cmd.Flags().StringVar(&o.out, "out", "", "write the steps and the election files for all partitions to the new `DIR`")
	addFullFlag(cmd.Flags())
	return cmd
}

func runPredictLeader(ctx context.Context, a *console.App, r *request.Request, o *predictLeaderOptions) error {
	if o.withRepair != "" && o.withRepair != "epochs" {
		return exit.Usagef("--with-repair %s: want epochs", o.withRepair)
	}
	c, opt, err := loadInputs(ctx, a, r)
	if err != nil {
		return err
	}
	return predictLeaderCase(ctx, a, r, c, o, opt)
}

// predictLeaderCase runs the verb on discovered inputs.
func predictLeaderCase(ctx context.Context, a *console.App, r *request.Request, c *logdir.Case, o *predictLeaderOptions, opt incident.Options) error {
	opt.Compare, opt.Hanging = true, true
	opt.Leadership = &model.LeaderOptions{
		Version: r.KafkaOrLatest(), VersionGiven: r.NamesKafka(), Repaired: o.withRepair != "",
		Regenerate: repair.RegeneratedEpochs,
	}
	s, err := openCase(ctx, a, r, c, &r.Input, opt)
	if err != nil {
		return err
	}
	defer s.close()
	var plans predict.Plans
	var dir *outfile.Dir
	if o.out != "" {
		if dir, err = console.CreateDir(o.out, r.Paths); err != nil {
			return err
		}
		defer dir.Discard()
	}
	t := &election.Leaders{Paths: s.paths, Scope: &s.scope, All: o.all, Out: o.out, Part: r.IsFiltered()}
	var failed error
	err = s.writeOutput(ctx, verbOutput{
		verb: "predict leader", judged: true, question: t.Question, hasStepLines: true,
		bits: func(p *model.Partition) verdict.Status {
			t.Add(p)
			return verdict.LeadershipStatus(p)
		},
		later: func() {
			if t.HasSteps() { // a fault in any other partition can keep a broker from starting
				how := broker.StartOptions{Version: opt.Leadership.Version, NowMs: presentMs(s.c)}
				t.Starts, failed = s.predictStarts(ctx, predict.StartOptions{AnyRelease: true, StartOptions: how, VersionGiven: opt.Leadership.VersionGiven})
				a.Fail(verdict.StatusOf(len(verdict.FailingStarts(t.Starts)) > 0, false))
			}
			if dir != nil && failed == nil {
				s.decide(t.Question())
				failed = writeElectionFiles(dir, t.Files())
			}
		},
		lines: func(j *report.JSON, p *model.Partition) {
			j.Ruling(p)
			j.Leadership(p)
			plans.Add(p)
		},
		end: func(j *report.JSON) {
			for _, b := range verdict.FailingStarts(t.Starts) {
				j.BrokerStart(b)
			}
			j.LeaderPlans(plans)
		},
		text: func() (func(*model.Partition), func() error) {
			return func(*model.Partition) {}, func() error {
				s.explainErrors()
				if failed != nil {
					return failed
				}
				return t.Print(a.Stdout)
			}
		},
	})
	return cmp.Or(err, failed)
}

// writeElectionFiles writes the files that the printed commands read into a new directory.
func writeElectionFiles(dir *outfile.Dir, files map[string]string) error {
	if len(files) == 0 {
		return nil
	}
	for name, content := range sorted(files) {
		if err := dir.WriteFile(name, strings.NewReader(content), time.Time{}); err != nil {
			return err
		}
	}
	return dir.Commit()
}
