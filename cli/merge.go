package cli

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/spf13/cobra"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/cli/request"
	"kafsck/cli/shard"
	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/verdict"
)

type mergeOptions struct {
	// fullGiven is set if --full replaces that of the shards, which --full=false does too.
	fullGiven bool
}

func newMergeCommand(a *console.App) *cobra.Command {
	o := &mergeOptions{}
	cmd := &cobra.Command{
		Use:   "merge FILE...",
		Short: "Combine the results of --shard runs",
		Long: `Read the output of kafsck, check, diff or loss runs with --shard K/N --json, and
give the text, JSON and exit code of the same command without --shard. The log
directories are not needed. A FILE may be compressed, contain several shards, or be
a folder of such files; - is standard input.` + exitHelp(
			"0, 1  the same as for the command that the shards ran",
			"2  that run is incomplete, or a shard is missing, truncated, repeated or from another run (3: both)"),
		Example: `  kafsck --shard 1/2 --json copies/ > 1.jsonl
  kafsck --shard 2/2 --json copies/ > 2.jsonl
  kafsck merge 1.jsonl 2.jsonl`,
		Args: needArgs(math.MaxInt, "a FILE: the output of a run with --shard K/N --json"),
		RunE: func(cmd *cobra.Command, args []string) error {
			o.fullGiven = cmd.Flags().Changed(fullFlag)
			return runVerb(a, cmd, args, o, runMerge)
		},
	}
	addKnownFlag(cmd.Flags())
	addFullFlag(cmd.Flags())
	addMetricsFlag(cmd.Flags())
	return cmd
}

func runMerge(ctx context.Context, a *console.App, r *request.Request, o *mergeOptions) error {
	known, err := input.ReadKnown(a, r.Known)
	if err != nil {
		return err
	}
	m, unusable := shard.Merge(shard.ReadFiles(ctx, a, r.Paths))
	if m == nil {
		a.Unread = unusable
		a.ComplainAll(unusable)
		return errors.New("no usable shard, so there is no result")
	}
	m.AddKnown(known)
	for _, name := range r.Known {
		m.Flags = append(m.Flags, "--known", name)
	}
	// Suggested commands repeat the flags and PATHs of the shards.
	original, err := parseRequest(m.Question.Verb, append(m.Flags, "--tmp-dir", m.TmpDir))
	if err != nil {
		return fmt.Errorf("the shards' flags: %w", err)
	}
	m.Paths.Again = original.On(m.Args...).CommandsOnDisk(m.Unpacked, m.Scope.Bundles != "")
	m.Paths.Unused = console.UnusedPaths(m.Paths.OutDir)
	m.Paths.NowMs = presentMs(m.Incident.Case)
	m.Paths.Accepts = original.Accepts
	if o.fullGiven {
		m.Paths.Full = r.Full
	}
	a.Fail(m.Status)
	s := &session{app: a, req: r, c: m.Incident.Case, inc: m.Incident, scope: m.Scope, paths: &m.Paths, progress: a.NewProgress(0), findings: m.Findings, merged: m}
	s.inputs = m.Inputs
	s.nodeNotes = lists.Filter(m.Findings, func(f finding.Finding) bool { return f.Severity == finding.Note })
	s.openVerdict(verdict.Question{FailOn: finding.Warning})
	if !a.JSON { // text states this in its scope line
		s.c.Notes = slices.DeleteFunc(s.c.Notes, func(n logdir.Note) bool { return n.Kind == logdir.NoteBundles })
	}
	return s.writeAnswer(ctx, m.Question, m.Metrics)
}
