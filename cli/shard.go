package cli

import (
	"context"
	"fmt"

	"kafsck/cli/metrics"
	"kafsck/cli/shard"
	"kafsck/incident/finding"
	"kafsck/internal/words"
	"kafsck/report/page"
	"kafsck/verdict"
)

// shardedOutputs are the outputs of the verbs that can be split. A run and a merge share them.
var shardedOutputs = map[string]func(*session, shard.Question) verbOutput{
	"triage": verdictOutput, "check": checkOutput, "diff": diffOutput, "loss": lossOutput,
}

// answer runs a verb that takes --shard.
func (s *session) answer(ctx context.Context, q shard.Question) error {
	q.Coverage = s.inputs.Coverage
	var inputs metrics.Inputs
	if s.app.Metrics != nil || s.shard.Count > 0 {
		inputs = metrics.Inputs{History: metrics.HistoryOf(s.inc), SkippedSegments: verdict.SkippedSegments(s.c)}
	}
	switch {
	case s.shard.Count == 0:
	case s.app.JSON:
		s.app.JSONBegun = true
		s.shardWriter = shard.NewWriter(s.app.Stdout, s.app.Version, s.shard, shard.Run{
			Question: q, Flags: s.resultFlags(q), Args: s.req.Paths, TmpDir: s.req.Resources.TmpDir, Unpacked: s.unpacked(),
			Paths: *s.paths, Scope: s.scope, Status: verdict.Status(s.app.Bits), Findings: s.findings, Metrics: inputs,
		}, s.inc)
	case !s.app.Quiet:
		total := len(s.inc.Refs())
		fmt.Fprintf(s.app.Stdout, "Shard %s covers %s of %s.\n", s.shard, words.Comma(s.shard.Size(total)), words.Count(total, "partition", "partitions"))
		if total > 0 && s.shard.Size(total) == 0 && s.app.Bits == 0 && (verdict.Question{FailOn: q.FailOn}).FindingStatus(s.findings) == 0 {
			return nil // the usual text would say that the inputs have no partition
		}
	}
	return s.writeAnswer(ctx, q, inputs)
}

// writeAnswer writes the output of a run or a merge, and collects its metrics.
func (s *session) writeAnswer(ctx context.Context, q shard.Question, inputs metrics.Inputs) error {
	if s.app.Metrics != nil {
		s.results = &metrics.Results{Compared: q.Level != page.LevelFiles, Checked: q.Verb == "triage" || q.Verb == "check", Scope: &s.scope, Inputs: inputs}
	}
	err := s.writeOutput(ctx, shardedOutputs[q.Verb](s, q))
	if err == nil && s.results != nil {
		s.results.Unread = s.scope.Errors + len(s.late)
		s.app.Metrics.Results = s.results
	}
	return err
}

// resultFlags are the flags on which all shards of a run must agree.
func (s *session) resultFlags(q shard.Question) []string {
	flags := s.req.InForce().Words()
	checksFiles := q.Verb == "triage" || q.Verb == "check"
	if checksFiles && q.FailOn != finding.Warning {
		flags = append(flags, "--fail-on="+q.FailOn.String())
	}
	if q.Verb == "check" && q.Level != page.LevelBatches {
		flags = append(flags, "--level="+string(q.Level))
	}
	if s.opt.All {
		flags = append(flags, "--all=true")
	}
	for _, value := range s.req.Remote.Values() {
		flags = append(flags, "--remote-segments", value)
	}
	return flags
}
