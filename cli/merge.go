package cli

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/spf13/cobra"

	"kafsck/cli/internal/console"
	"kafsck/cli/internal/input"
	"kafsck/cli/internal/shard"
	"kafsck/logdir"
)

func newMergeCommand(a *console.App) *cobra.Command {
	var judge judgeOptions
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
		RunE: func(cmd *cobra.Command, args []string) error { return runMerge(a, cmd, args, judge.known) },
	}
	judge.addKnownFlag(cmd.Flags())
	addFullFlag(cmd.Flags())
	addMetricsFlag(cmd.Flags())
	return cmd
}

func runMerge(a *console.App, cmd *cobra.Command, files, knownFiles []string) error {
	known, err := input.ReadKnown(a, knownFiles)
	if err != nil {
		return err
	}
	m, unusable := shard.Merge(shard.ReadFiles(cmd.Context(), a, files))
	if m == nil {
		a.Unread = unusable
		a.ComplainAll(unusable)
		return errors.New("no usable shard, so there is no result")
	}
	m.AddKnown(known)
	for _, name := range knownFiles {
		m.Flags = append(m.Flags, "--known", name)
	}
	// Suggested commands repeat the flags and PATHs of the shards.
	original := verbOf(newRootCommand(&console.App{}), []string{m.Question.Verb})
	if err := original.ParseFlags(append(m.Flags, "--tmp-dir", m.TmpDir)); err != nil {
		return fmt.Errorf("the shards' flags: %w", err)
	}
	m.Paths.Again = requestOn(original, m.Args).CommandsOnDisk(m.Unpacked, m.Scope.Bundles != "")
	m.Paths.Unused = console.UnusedPaths(m.Paths.OutDir)
	if cmd.Flags().Changed("full") {
		m.Paths.Full, _ = cmd.Flags().GetBool("full")
	}
	a.Fail(m.Status)
	s := &session{app: a, req: requestOf(cmd), c: m.Incident.Case, inc: m.Incident, scope: m.Scope, paths: &m.Paths, progress: a.NewProgress(0), findings: m.Findings, merged: m}
	if !a.JSON { // text states this in its scope line
		s.c.Notes = slices.DeleteFunc(s.c.Notes, func(n logdir.Note) bool { return n.Kind == logdir.NoteBundles })
	}
	return s.writeAnswer(cmd.Context(), m.Question, m.Metrics)
}
