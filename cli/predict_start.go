package cli

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"kafsck/broker"
	"kafsck/cli/console"
	"kafsck/cli/request"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/predict"
	"kafsck/internal/exit"
	"kafsck/logdir"
	"kafsck/report"
	"kafsck/report/restart"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
	"kafsck/verdict/runbook"
)

type predictStartOptions struct {
	clean     bool
	unclean   bool
	oneBroker bool
	all       bool
	attempts  rereads
}

func newPredictStartCommand(a *console.App) *cobra.Command {
	o := &predictStartOptions{}
	cmd := &cobra.Command{
		Use:   "start PATH...",
		Short: "Predict what a broker deletes, truncates or fails on at its next start",
		Long: `Predict what a broker does to its log directories at its next start: which files
it deletes (a .deleted segment may be the last copy of lost records: copy it first),
where it truncates a log and which records that drops, which indexes and snapshots
it rebuilds, where each log starts and ends afterwards, which directories it
renames to -stray, and whether it starts at all. Nothing is changed.

--kafka names the release. The default is ` + broker.Latest.String() + `, unless the directories of a
ZooKeeper broker or the metadata.version point to a release before 4.0; the verdict
then says so. .kafka_cleanshutdown shows whether the broker stopped cleanly;
--clean and --unclean override it.

--server-properties is compared with the directories of its node: the id, log.dirs,
metadata.log.dir, process.roles and controller.quorum.voters. The output names each
of these that could not be compared.

A started broker follows the current leaders and truncates its logs where they
diverge. If that drops records that a leader lacks, the verdict is KEEP STOPPED,
whatever the start itself does; this needs the leader's disk among the inputs. Use
predict leader to choose a leader.

If the configured retention then deletes an entire log, the verdict is EXPIRES.
So it is for a log whose timestamps are in seconds, which Kafka dates to 1970.
kafsck usage shows everything that retention and the cleaner will do.

Not modelled: a -future directory that its broker takes over as the live one
because the cluster metadata assign the replica to that log directory
already (KAFKA-16082).` + pathHelp + exitHelp(
			"0  these files show no harm; only the steps permit a start",
			"1  a log is truncated, a file or directory with records is deleted, a directory becomes -stray, the start can fail,",
			"   retention empties a log, the broker drops lost records as a follower, or the election decides what is lost",
			"2  something could not be read, the metadata are older than the logs (3: both), or the steps alone say DO NOT START"),
		Example: `  kafsck predict start copies/broker-1
  kafsck predict start --unclean --kafka 3.9 /var/lib/kafka/data
  kafsck predict start --one-broker disks/d0 disks/d1`,
		Args: needPaths,
		RunE: func(cmd *cobra.Command, args []string) error { return runVerb(a, cmd, args, o, runPredictStart) },
	}
	f := cmd.Flags()
	addInputFlags(f)
	addManifestFlag(f)
	addJudgeFlags(f)
	addKafkaFlag(f, "the `RELEASE` of Kafka that will start, such as 3.9 or 2.8")
	f.BoolVar(&o.clean, "clean", false, "assume a clean shutdown, even without .kafka_cleanshutdown")
	f.BoolVar(&o.unclean, "unclean", false, "assume a crash, even with .kafka_cleanshutdown")
	f.BoolVar(&o.oneBroker, "one-broker", false, "treat all log directories as disks of one broker, regardless of their meta.properties")
	f.BoolVar(&o.all, "all", false, "show every partition and every action, including harmless ones")
	addFullFlag(f)
	return cmd
}

func runPredictStart(ctx context.Context, a *console.App, r *request.Request, o *predictStartOptions) error {
	if isAnswered, err := answerFromServerLogs(ctx, a, r, "triage"); isAnswered || err != nil {
		return err
	}
	if o.clean && o.unclean {
		return exit.Usagef("--clean and --unclean contradict each other")
	}
	c, opt, err := loadInputs(ctx, a, r)
	if err != nil {
		return err
	}
	if onlyZooKeeper(c) { // the verdict says whether its servers start
		return verdictCase(ctx, a, r, c, &verdictOptions{failOn: finding.Warning}, opt)
	}
	opt.Hanging = true
	opt.Files = true // the decision on a start needs the same findings as in the verdict
	s, err := openCase(ctx, a, r, c, &r.Input, opt)
	if err != nil {
		return err
	}
	defer s.close()
	how := predict.StartOptions{StartOptions: broker.StartOptions{Version: r.KafkaOrLatest(), NowMs: presentMs(c)}, VersionGiven: r.NamesKafka(), OneBroker: o.oneBroker, ByServerLogs: true}
	if o.clean || o.unclean {
		how.Clean = &o.clean
	}
	starts, err := s.predictStarts(ctx, how)
	if err != nil {
		return finishError(ctx, err)
	}
	hasFailedRead := slices.ContainsFunc(starts.Brokers, func(b *model.BrokerStart) bool { return len(b.Errors) > 0 })
	if hasFailedRead && o.attempts.allowsAnother(s) {
		return runPredictStart(ctx, a, r, o)
	}
	starts.RetentionAtMs = presentMs(c)
	defer noteDemoDate(a, c)
	s.inc.ExpectStarts(starts)
	s.scope.NodeFindings = nil // the predicted starts can change them
	s.addNodeFaults(s.inc.Findings())
	var tally verdict.StartTally
	s.scope.DirsCondition = narrate.DirsCondition(starts.Brokers)
	for _, b := range starts.Brokers {
		a.Fail(verdict.StartStatus(tally.AddNode(b)))
		for _, failed := range b.Errors {
			if !slices.ContainsFunc(s.errors(), func(x logdir.PathError) bool { return x.Error() == failed.Error() }) {
				s.inc.Errors = append(s.inc.Errors, failed)
				s.scope.Errors++
			}
		}
	}
	return s.writeOutput(ctx, verbOutput{
		verb: "predict start",
		bits: func(p *model.Partition) verdict.Status { return verdict.StartStatus(tally.Add(p)) },
		question: func() runbook.Question {
			return runbook.Question{Verb: "predict start", Prediction: &runbook.Prediction{Starts: starts.Brokers, Effects: tally.Effects}}
		},
		hasStepLines: true,
		advisesStart: true,
		whole: func(j *report.JSON) {
			for _, b := range starts.Brokers {
				j.BrokerStart(b)
			}
		},
		lines: func(j *report.JSON, p *model.Partition) { j.Start(p) },
		text: func() (func(*model.Partition), func() error) {
			t := &restart.Starts{Paths: s.paths, Scope: &s.scope, Brokers: starts.Brokers, Clusters: s.inc.Clusters, Errors: s.errors(), Assumed: !r.NamesKafka(), All: o.all}
			return t.Add, func() error { s.explainErrors(); return t.Print(a.Stdout) }
		},
	})
}
