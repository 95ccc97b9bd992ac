package cli

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"kafsck/cli/internal/console"
	"kafsck/cli/internal/input"
	"kafsck/cli/internal/shard"
	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/answer/verdict"
	"kafsck/logdir"
	"kafsck/report"
)

// triageOptions are the flags of kafsck PATH...
type triageOptions struct {
	input input.Options
	judge judgeOptions
}

// triageCase runs the verb on discovered inputs.
func triageCase(ctx context.Context, a *console.App, cmd *cobra.Command, c *logdir.Case, args []string, o *triageOptions, opt incident.Options) error {
	s, err := openCase(a, cmd, c, args, &o.input, withTriageChecks(opt))
	if err != nil {
		return err
	}
	defer s.close()
	return s.answer(ctx, cmd, args, triageQuestion(s, finding.Severity(o.judge.failOn)))
}

// withTriageChecks turns on everything that the verdict is based on.
func withTriageChecks(opt incident.Options) incident.Options {
	opt.Compare, opt.Files, opt.Transactions = true, true, true
	opt.RetentionAtMs = retentionClock().UnixMilli()
	return opt
}

func triageQuestion(s *session, failOn finding.Severity) shard.Question {
	coverage := verdict.CoverageOf(s.inc)
	coverage.Empty = coverage.Empty && !onlyZooKeeper(s.c)
	return shard.Question{Verb: "triage", FailOn: failOn, Coverage: coverage}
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
				return t.Print(s.app.Stdout, s.app.Bits)
			}
		},
	}
}

// onlyZooKeeper reports whether the inputs are ZooKeeper's files without any broker.
func onlyZooKeeper(c *logdir.Case) bool { return len(c.Brokers) == 0 && len(c.ZooKeeper) > 0 }
