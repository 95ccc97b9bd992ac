package cli

import (
	"context"
	"fmt"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"kafsck/cli/internal/console"
	"kafsck/cli/internal/input"
	"kafsck/cli/internal/request"
	"kafsck/cli/internal/shard"
	"kafsck/cli/internal/statement"
	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/exit"
	"kafsck/logdir"
	"kafsck/report"
)

// triageOptions are the flags of kafsck PATH...
type triageOptions struct {
	input input.Options
	judge judgeOptions
}

const verdictVerb = request.Verdict

var verdictExitHelp = exitHelp(
	"0  nothing is wrong",
	"1  something is lost, damaged or different between replicas",
	"2  incomplete: something could not be read or determined (3: both)",
	"4  refused for safety: the output exists, a broker is running, or an input changed")

func newVerdictCommand(a *console.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   verdictVerb + " PATH...",
		Short: "Say what is lost or damaged, and which steps to take (short form: kafsck PATH)",
		Long: `Check what is damaged, how the replicas differ, which records are lost, whether they
were committed, and who still has them. The output ends with the steps and the
next command to run. Give a copy of every broker and of a controller, or their
bundles from kafsck collect, or the folder of an incident to get its next step.

A follower that only lags is not a fault, and neither is a finding below --fail-on.
The JSON output calls this command "triage".` + pathHelp + verdictExitHelp,
		Example: `  kafsck verdict bundles/
  kafsck verdict --quick copies/broker-1 copies/broker-2 copies/broker-3
  kafsck verdict --server-log logs/ --dead 3 bundles/
  kafsck verdict --close incident-1`,
	}
	giveVerdict(a, cmd, needPaths)
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if _, err := os.Stat(verdictVerb); err == nil && len(args) == 0 {
			args = []string{verdictVerb} // a script may have a folder of this name
		}
		return run(cmd, args)
	}
	return cmd
}

// giveVerdict adds the flags and the work that "kafsck PATH" and "kafsck verdict PATH" share.
func giveVerdict(a *console.App, cmd *cobra.Command, checkArgs cobra.PositionalArgs) {
	o := &triageOptions{}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := checkArgs(cmd, args); err != nil {
			return err
		}
		return takingServerLogs(a, &o.judge, oldJudging(a, &o.input, &o.judge, o, triageCase))(cmd, args)
	}
	bindInputFlags(&o.input, cmd.Flags())
	bindManifestFlag(&o.input, cmd.Flags())
	o.judge.addFlags(cmd.Flags())
	o.judge.addGradeFlags(cmd.Flags())
	o.judge.addAllFlag(cmd.Flags())
	o.judge.addFailOnFlag(cmd.Flags())
	o.judge.addReleaseFlag(cmd.Flags())
	bindMaxTimeoutFlag(cmd, &o.judge)
	addClosingFlags(cmd.Flags())
	cmd.Flags().String(keepFlag, "", "keep the evidence, and the records that some replica lacks, in the incident's folder `DIR`; then go on there")
	cmd.Flags().Var(new(sizeFlag), string(statement.KeepLimit), "keep only ranges of records up to this size (default: ask if all together exceed 1GiB)")
	cmd.Flags().Bool(closeFlag, false, "run the closing check on the folder of an incident, and record there that it has passed")
	cmd.Flags().Bool(scriptFlag, false, "print only a shell script with Kafka's own commands for the aborts and the planned resets")
	addFullFlag(cmd.Flags())
	addShardFlag(cmd.Flags())
	addMetricsFlag(cmd.Flags())
}

// triageCase runs the verb on discovered inputs.
func triageCase(ctx context.Context, a *console.App, cmd *cobra.Command, c *logdir.Case, args []string, o *triageOptions, opt incident.Options) error {
	s, err := oldOpenCase(a, cmd, c, args, &o.input, withTriageChecks(c, opt))
	if err != nil {
		return err
	}
	defer s.close()
	if cmd.Flags().Changed(keepFlag) {
		s.keeper = s.run.NewKeeper()
	}
	script, _ := cmd.Flags().GetBool(scriptFlag)
	if script && a.JSON {
		return exit.Usagef("--script prints a shell script, so it cannot be used with --json")
	}
	a.Quiet = a.Quiet || script
	if err := s.answer(ctx, triageQuestion(s, finding.Severity(o.judge.failOn))); err != nil || !script {
		return err
	}
	// The script is about the incident, so what the verdict says of that is no failure.
	a.Bits = 0
	_, err = fmt.Fprint(a.Stdout, report.Script(s.paths, &s.scope))
	return err
}

const scriptFlag = "script"

// withTriageChecks turns on everything that the verdict is based on.
func withTriageChecks(c *logdir.Case, opt incident.Options) incident.Options {
	opt.Compare, opt.Files, opt.Transactions = true, true, true
	opt.CountsPartial = true
	opt.RetentionAtMs = presentMs(c)
	return opt
}

func triageQuestion(s *session, failOn finding.Severity) shard.Question {
	return shard.Question{Verb: "triage", FailOn: failOn, Coverage: verdict.CoverageOf(s.inc)}
}

func triageOutput(s *session, q shard.Question) verbOutput {
	v := q.Coverage.Begin(s.findings, q.FailOn)
	var later []finding.Finding
	return verbOutput{
		verb: "triage", judged: true, verdict: v, steps: s.stepsOf(""),
		whole: func(j *report.JSON) { j.CaseFindings(s.c, s.findings) },
		later: func() {
			later = s.inc.LaterFindings()
			s.scope.AddFindings(later)
			s.addNodeFaults(later)
			v.AddFindings(later)
			s.app.Fail(v.Status())
		},
		end: func(j *report.JSON) { j.CaseFindings(s.c, later) },
		lines: func(j *report.JSON, p *incident.Partition) {
			j.Replicas(p)
			j.Ruling(p)
			j.Divergences(p)
			j.Losses(p)
			j.Findings(p)
		},
		text: func() (func(*incident.Partition), func() error) {
			t := &report.Triage{Paths: s.paths, Scope: &s.scope, OneBroker: v.OneBroker}
			t.Errors(s.errors())
			t.Findings(s.findings)
			return t.Add, func() error {
				t.Findings(later)
				t.Notes(slices.Concat(s.c.Notes, s.inc.LaterNotes(), s.changes()))
				t.Errors(s.late)
				if s.keeper != nil && s.paths.TakeSteps == nil { // kafsck recover reports that itself
					t.KeptIn = s.keeper.WroteTo
				}
				return t.Print(s.app.Stdout, s.app.Bits)
			}
		},
	}
}

// onlyZooKeeper reports whether the inputs are ZooKeeper's files without any broker.
func onlyZooKeeper(c *logdir.Case) bool { return len(c.Brokers) == 0 && len(c.ZooKeeper) > 0 }
