package cli

import (
	"context"
	"slices"

	"kafsck/cli/internal/collect"
	"kafsck/cli/internal/console"
	"kafsck/cli/internal/folder"
	"kafsck/cli/internal/input"
	"kafsck/incident"
	"kafsck/internal/base/exit"
)

// readTails compares the bundles in a folder, and asks for what other replicas need from this broker.
func readTails(ctx context.Context, a *console.App, dir string, o *collect.Options) (err error) {
	var run *incidentRun
	paths := []string{dir}
	if folder.Is(dir) {
		run = new(incidentRun)
		if run.Folder, err = folder.Open(dir); err != nil {
			return err
		}
	}
	if run != nil && len(run.Rounds) > 0 {
		paths = run.Latest().Paths()
	}
	c, err := input.Discover(a, paths, nil)
	if err != nil {
		return err
	}
	defer c.Close()
	if a.ComplainAll(c.Errors); len(c.Brokers) == 0 || len(input.ArchivesOf(c)) == 0 {
		return exit.Usagef("--tails %s: the folder has no bundle", dir).Hint("give the folder with the first bundles of all brokers and a controller")
	}
	// Tails are asked for only after a crash, which the verdict may have known only from --stopped.
	opt := incident.Options{Compare: true, Transactions: true, StoppedUnlessProved: true}
	inc := incident.Open(c, opt)
	if run != nil {
		inc = incident.Open(c, withStatements(opt, folder.Current(run.Statements, inc)))
	}
	for p := range inc.Partitions(ctx) {
		o.Ranges = slices.Concat(o.Ranges, collect.TailRequests(p), collect.KeepRequests(ctx, p, run.collectLimit()))
	}
	if ctx.Err() != nil {
		return exit.ErrInterrupted
	}
	return nil
}
