package cli

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/cli/request"
	"kafsck/cli/shard"
	"kafsck/cli/statement"
	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/exit"
	"kafsck/logdir"
	"kafsck/replica/unnamed"
	"kafsck/report"
	"kafsck/report/diagnosis"
	"kafsck/verdict"
	"kafsck/verdict/runbook"
)

// verdictOptions are the flags of kafsck PATH...
type verdictOptions struct {
	failOn finding.Severity
	all    bool
	script bool
}

const verdictVerb = request.Verdict

var verdictExitHelp = exitHelp(
	"0  nothing was found; that alone is no permission to start a broker, which only the steps give",
	"1  something is lost, damaged or different between replicas",
	"2  incomplete: something could not be read or determined (3: both), or DO NOT START alone",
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
	return cmd
}

// giveVerdict adds the flags and the work that "kafsck PATH" and "kafsck verdict PATH" share. checkPaths runs once the
// folder is open, because --keep may name it in place of a PATH.
func giveVerdict(a *console.App, cmd *cobra.Command, checkPaths cobra.PositionalArgs) {
	o := &verdictOptions{}
	o.addFlags(cmd.Flags())
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		r, err := openRequest(a, cmd, args)
		if err != nil {
			return err
		}
		if _, err := os.Stat(verdictVerb); err == nil && len(r.Paths) == 0 && r.Verb == verdictVerb {
			r.Paths = []string{verdictVerb} // a script may have a folder of this name
		}
		if err := checkPaths(cmd, r.Paths); err != nil {
			return err
		}
		return runVerdict(cmd.Context(), a, r, o)
	}
}

func (o *verdictOptions) addFlags(f *pflag.FlagSet) {
	addInputFlags(f)
	addManifestFlag(f)
	addJudgeFlags(f)
	addBootstrapFlag(f)
	addAllFlag(f, &o.all)
	addFailOnFlag(f, &o.failOn)
	addReleaseFlag(f)
	addMaxTimeoutFlag(f)
	addClosingFlags(f)
	f.String(keepFlag, "", "keep the evidence, and the records that some replica lacks, in the incident's folder `DIR`; then go on there")
	f.Var(new(sizeFlag), string(statement.KeepLimit), "keep only ranges of records up to this size (default: ask if all together exceed 1GiB)")
	f.Bool(closeFlag, false, "run the closing check on the folder of an incident, and record there that it has passed")
	f.BoolVar(&o.script, "script", false, "print only a shell script with Kafka's own commands for the aborts and the planned resets")
	addFullFlag(f)
	addShardFlag(f)
	addMetricsFlag(f)
}

// runVerdict is kafsck PATH.
func runVerdict(ctx context.Context, a *console.App, r *request.Request, o *verdictOptions) error {
	if r.Bootstrap != "" {
		if err := refuseServerLogsAlone(ctx, a, r, "--bootstrap-server"); err != nil {
			return err
		}
	}
	if isAnswered, err := answerFromServerLogs(ctx, a, r, "triage"); isAnswered || err != nil {
		return err
	}
	c, opt, err := loadInputs(ctx, a, r)
	if err != nil {
		return err
	}
	if len(c.Brokers) == 0 && !slices.ContainsFunc(r.Paths, input.HasFiles) {
		c.Close()
		return answerOnEmptyDisk(ctx, a, r)
	}
	opt.All, opt.Release = o.all, r.Kafka
	return verdictCase(ctx, a, r, c, o, opt)
}

// answerOnEmptyDisk ends with the error of inputs without data, and with the way back for a broker that has lost its disk.
func answerOnEmptyDisk(ctx context.Context, a *console.App, r *request.Request) error {
	disk, err := describeEmptyDisk(ctx, a, r)
	if err != nil {
		return err
	}
	why := "the folder is empty"
	folders := input.LostFoundAt(r.Paths)
	if at := slices.IndexFunc(folders, func(f unnamed.Folder) bool { return len(f.Logs) > 0 }); at >= 0 {
		why = "a check of the file system has moved the logs to " + folders[at].Path
	}
	commands := runbook.Commands{Again: runbook.OnPaths(r.Paths...), LostFound: runbook.LostFound{ShowsAll: r.Full || a.JSON}}
	own := runbook.Commands{Again: r.Command, Paths: r.Paths, CommandConfig: r.CommandConfig, Online: runbook.Online{Address: r.Bootstrap}}
	list := runbook.ForLostFound(folders, commands, runbook.ForEmptyDisk(own, disk, false))
	return &exit.Failure{Bits: exit.Incomplete, Err: fmt.Errorf("no Kafka data in %s: %s", strings.Join(r.Paths, ", "), why), Steps: list}
}

// verdictCase runs the verb on discovered inputs.
func verdictCase(ctx context.Context, a *console.App, r *request.Request, c *logdir.Case, o *verdictOptions, opt incident.Options) error {
	s, err := openCase(ctx, a, r, c, &r.Input, withVerdictChecks(c, opt))
	if err != nil {
		return err
	}
	defer s.close()
	defer s.noteDemoRetention()
	if r.Keep != "" {
		s.keeper = s.run.NewKeeper()
	}
	if o.script && a.JSON {
		return exit.Usagef("--script prints a shell script, so it cannot be used with --json")
	}
	a.Quiet = a.Quiet || o.script
	if err := s.answer(ctx, shard.Question{Verb: "triage", FailOn: o.failOn}); err != nil || !o.script {
		return err
	}
	// The script is about the incident, so what the verdict says of that is no failure.
	a.Bits = 0
	a.Fail(verdict.StatusOf(false, s.isUnanswered))
	_, err = fmt.Fprint(a.Stdout, runbook.Script(s.state()))
	return err
}

// withVerdictChecks turns on everything that the verdict is based on.
func withVerdictChecks(c *logdir.Case, opt incident.Options) incident.Options {
	opt.Compare, opt.Files, opt.Transactions = true, true, true
	opt.CountsPartial = true
	opt.CountsKeys = true
	opt.RetentionAtMs = presentMs(c)
	return opt
}

func verdictOutput(s *session, q shard.Question) verbOutput {
	s.openVerdict(verdict.Question{FailOn: q.FailOn, InRecovery: s.scope.Closing != nil})
	var later []finding.Finding
	return verbOutput{
		verb: "triage", judged: true, givesVerdict: true, question: asks(""), hasStepLines: true,
		bits:  noBits,
		whole: func(j *report.JSON) { j.CaseFindings(s.c, s.findings) },
		later: func() {
			later = s.inc.LaterFindings()
			s.scope.AddFindings(later)
			s.addNodeFaults(later)
		},
		end: func(j *report.JSON) { j.CaseFindings(s.c, later) },
		lines: func(j *report.JSON, p *model.Partition) {
			j.Replicas(p)
			j.Ruling(p)
			j.Divergences(p)
			j.Losses(p)
			j.Findings(p)
		},
		text: func() (func(*model.Partition), func() error) {
			t := &diagnosis.Triage{Paths: s.paths, Scope: &s.scope, OneBroker: s.scope.Verdict.OneBroker}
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
