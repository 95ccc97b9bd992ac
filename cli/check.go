package cli

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/cli/request"
	"kafsck/cli/shard"
	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/parse"
	"kafsck/logdir"
	"kafsck/report"
	"kafsck/report/diagnosis"
	"kafsck/report/page"
	"kafsck/verdict"
)

// checkOptions are the flags of kafsck check.
type checkOptions struct {
	level  levelFlag
	failOn finding.Severity
}

// levelFlag is --level.
type levelFlag page.Level

func (f *levelFlag) String() string { return string(*f) }
func (f *levelFlag) Type() string   { return "LEVEL" }

func (f *levelFlag) Set(s string) error {
	switch l := page.Level(parse.Word(s)); l {
	case page.LevelFiles, page.LevelBatches, page.LevelRecords:
		*f = levelFlag(l)
		return nil
	}
	return fmt.Errorf("want files, batches or records")
}

func newCheckCommand(a *console.App) *cobra.Command {
	o := &checkOptions{level: levelFlag(page.LevelBatches)}
	cmd := &cobra.Command{
		Use:   "check PATH...",
		Short: "Find damage in logs, indexes, checkpoints and log directories",
		Long: `Find damage and inconsistencies in logs, index files, producer snapshots,
checkpoints and log directories, and show how Kafka reacts to each. Leftovers of
a crash that the next start repairs are only notes.

  --level files    names, sizes and small files; no record is read
  --level batches  every header and CRC, all indexes, all checkpoints (default)
  --level records  every record of every batch as well` + pathHelp + exitHelp(
			"0  nothing at or above --fail-on",
			"1  findings",
			"2  something could not be read, or was too large to decode (3: both)"),
		Example: `  kafsck check /var/lib/kafka/data
  kafsck check --level records --topic orders copies/
  kafsck explain batch-crc-mismatch`,
		Args: needPaths,
		RunE: func(cmd *cobra.Command, args []string) error { return runVerb(a, cmd, args, o, judging(checkCase)) },
	}
	addInputFlags(cmd.Flags())
	addManifestFlag(cmd.Flags())
	addJudgeFlags(cmd.Flags())
	addFailOnFlag(cmd.Flags(), &o.failOn)
	addReleaseFlag(cmd.Flags())
	addMaxTimeoutFlag(cmd.Flags())
	addRemoteSegmentsFlag(cmd.Flags())
	cmd.Flags().Var(&o.level, "level", "how deeply to check: files, batches or records")
	addFullFlag(cmd.Flags())
	addShardFlag(cmd.Flags())
	addMetricsFlag(cmd.Flags())
	return cmd
}

// checkCase runs the verb on discovered inputs.
func checkCase(ctx context.Context, a *console.App, r *request.Request, c *logdir.Case, o *checkOptions, opt incident.Options) error {
	var err error
	if opt.RemoteSegments, err = r.Remote.Read(a, c); err != nil {
		return err
	}
	level := page.Level(o.level)
	if err := input.RefuseBundles(c, "--level records"); err != nil && level == page.LevelRecords {
		return err
	}
	s, err := openCase(ctx, a, r, c, &r.Input, withChecks(opt, level, r, c))
	if err != nil {
		return err
	}
	defer s.close()
	defer s.noteDemoRetention()
	return s.answer(ctx, shard.Question{Verb: "check", FailOn: o.failOn, Level: level})
}

// withChecks turns on the checks of a level. The browser uses it too, so that it has the same findings.
func withChecks(opt incident.Options, level page.Level, r *request.Request, c *logdir.Case) incident.Options {
	opt.Release = r.Kafka
	opt.Files, opt.Tell = true, true
	opt.Compare, opt.FilesOnly = level != page.LevelFiles, level == page.LevelFiles
	opt.Records = level == page.LevelRecords
	opt.Transactions = level != page.LevelFiles
	opt.NowMs = time.Now().UnixMilli()
	opt.RetentionAtMs = presentMs(c)
	return opt
}

func checkOutput(s *session, q shard.Question) verbOutput {
	question := verdict.Question{FailOn: q.FailOn}
	s.app.Fail(question.FindingStatus(s.findings))
	var later []finding.Finding
	return verbOutput{
		verb: "check", judged: true, question: asks("check"), hasStepLines: true,
		bits:  question.CheckStatus,
		whole: func(j *report.JSON) { j.CaseFindings(s.c, s.findings) },
		lines: (*report.JSON).Findings,
		later: func() {
			s.changes()
			later = s.inc.LaterFindings()
			s.scope.AddFindings(later)
			s.addNodeFaults(later)
			s.app.Fail(question.FindingStatus(later))
		},
		end: func(j *report.JSON) { j.CaseFindings(s.c, later) },
		text: func() (func(*model.Partition), func() error) {
			t := &diagnosis.Check{Paths: s.paths, Scope: &s.scope, Level: q.Level, Files: s.req.NamedFiles}
			t.Notes(s.c.Notes)
			t.Errors(s.errors())
			t.Findings("", s.findings)
			return t.Add, func() error {
				t.Findings("", later)
				t.Notes(s.changes())
				t.Errors(s.late)
				return t.Print(s.app.Stdout)
			}
		},
	}
}
