package cli

import (
	"context"

	"kafsck/cli/collect"
	"kafsck/cli/console"
	"kafsck/cli/folder"
	"kafsck/cli/input"
	"kafsck/cli/request"
	"kafsck/cli/statement"
	"kafsck/incident"
	"kafsck/internal/exit"
	"kafsck/verdict/supplement"
)

// readTails compares the bundles in a folder, and asks for what other replicas need from this broker.
func readTails(ctx context.Context, a *console.App, dir string, leaders map[string]int32, o *collect.Options) (err error) {
	var run *folder.Run
	var stated statement.List
	paths := []string{dir}
	if folder.Is(dir) {
		if run, err = folder.Enter(dir, folder.Command{App: a}); err != nil {
			return err
		}
		paths = run.Inputs
		stated = run.Stated
	}
	c, err := input.Discover(a, paths, nil)
	if err != nil {
		return err
	}
	defer c.Close()
	if a.ComplainAll(c.Errors); len(c.Brokers) == 0 || len(input.ArchivesOf(c)) == 0 {
		return exit.Usagef("--tails %s: the folder has no bundle", dir).Hint("give the folder with the first bundles of all brokers and a controller")
	}
	logs, err := request.StatedServerLogs(ctx, a, stated, nil) // the verdict asks for the ranges that they name
	if err != nil {
		return err
	}
	// The verdict may have known of a crash only from --stopped, and each assumption finds other losses.
	// Its checks of the files can lack detail too.
	for _, stopped := range []bool{true, false} {
		opt := incident.Options{Compare: true, Files: true, Transactions: true, CountsPartial: true, StoppedUnlessProved: stopped, Leaders: leaders, ServerLogs: logs}
		stated.Apply(&opt)
		var markers supplement.Markers
		for p := range incident.Open(c, opt).Partitions(ctx) {
			o.Ranges = append(o.Ranges, collect.TailRequests(p)...)
			o.Ranges = append(o.Ranges, collect.KeepRequests(ctx, p, run.CollectLimit())...)
			markers.Add(p)
		}
		o.Ranges = append(o.Ranges, collect.MarkerRequests(&markers)...)
	}
	if ctx.Err() != nil {
		return exit.ErrInterrupted
	}
	return nil
}
