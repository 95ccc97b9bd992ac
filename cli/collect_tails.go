package cli

import (
	"context"

	"kafsck/cli/internal/collect"
	"kafsck/cli/internal/console"
	"kafsck/cli/internal/input"
	"kafsck/incident"
	"kafsck/internal/base/exit"
)

// readTails compares the bundles in a folder, and asks for what other replicas need from this broker.
func readTails(ctx context.Context, a *console.App, folder string, o *collect.Options) error {
	c, err := input.Discover(a, []string{folder}, nil)
	if err != nil {
		return err
	}
	defer c.Close()
	if a.ComplainAll(c.Errors); len(c.Brokers) == 0 || len(input.ArchivesOf(c)) == 0 {
		return exit.Usagef("--tails %s: the folder has no bundle", folder).Hint("give the folder with the first bundles of all brokers and a controller")
	}
	// Tails are asked for only after a crash, which the verdict may have known only from --stopped.
	for p := range incident.Open(c, incident.Options{Compare: true, Stopped: true}).Partitions(ctx) {
		o.Ranges = append(o.Ranges, collect.TailRequests(p)...)
	}
	if ctx.Err() != nil {
		return exit.ErrInterrupted
	}
	return nil
}
