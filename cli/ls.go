package cli

import (
	"context"

	"github.com/spf13/cobra"

	"kafsck/cli/console"
	"kafsck/cli/request"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/exit"
	"kafsck/logdir"
	"kafsck/report/inventory"
	"kafsck/verdict"
)

func newLsCommand(a *console.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "ls PATH...",
		Short: "List brokers, log directories and partitions: offsets, epochs, sizes, state",
		Long: `List brokers, log directories and partitions: offsets, epochs, sizes, times and
state, leftover files, and files that Kafka does not recognise.
The logs are read, because only the last batch shows where a log ends.
--topic first describes the topic, as kafka-topics.sh --describe would have: its
settings, and the leader, replicas, ISR and ELR of each partition. That needs a
KRaft node's metadata log, or ZooKeeper's data.
On a terminal, --partition gives each replica one row, with its recovery point.` + pathHelp + exitHelp(
			"0  done",
			"2  something could not be read"),
		Example: `  kafsck ls copies/
  kafsck ls --topic orders copies/
  kafsck ls --partition orders-3 copies/`,
		Args: needPaths,
		RunE: func(cmd *cobra.Command, args []string) error { return runVerb(a, cmd, args, noOptions{}, runLs) },
	}
	addInputFlags(cmd.Flags())
	addFullFlag(cmd.Flags())
	return cmd
}

func runLs(ctx context.Context, a *console.App, r *request.Request, _ noOptions) error {
	c, err := r.Discover(a)
	if err != nil {
		return err
	}
	return lsCase(ctx, a, r, c)
}

// lsCase runs the verb on discovered inputs.
func lsCase(ctx context.Context, a *console.App, r *request.Request, c *logdir.Case) error {
	describes := len(r.Input.Topics) > 0
	r.Input.NeedsNoDirectory = describes
	s, err := openCase(ctx, a, r, c, &r.Input, incident.Options{})
	if err != nil {
		return err
	}
	defer s.close()
	var topics []incident.TopicState
	if describes {
		topics = s.inc.TopicStates()
	}
	bits := func(*model.Partition) verdict.Status { return 0 }
	switch {
	case a.JSON:
		j := a.JSONWriter("ls")
		j.Notes(s.c.Notes)
		j.LogDirs(s.c)
		j.TopicStates(topics)
		j.Errors(s.errors())
		for p := range s.partitions(ctx, bits) {
			j.Replicas(p)
			j.Errors(p.Errors)
		}
		return s.endJSON(ctx, j, false)
	case a.Quiet:
		return s.endQuiet(ctx, bits)
	}
	t := &inventory.Listing{Case: s.c, Scope: &s.scope, Paths: s.paths, Describes: describes, Topics: topics}
	if !r.Full {
		t.Width = console.TerminalWidth(a.RawOut)
	}
	t.Errors(s.errors())
	for p := range s.partitions(ctx, bits) {
		t.Add(p)
	}
	s.progress.Finish()
	if ctx.Err() != nil {
		return exit.ErrInterrupted
	}
	return finishError(ctx, t.Print(a.Stdout))
}
