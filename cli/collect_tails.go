package cli

import (
	"context"

	"kafsck/cli/internal/collect"
	"kafsck/cli/internal/console"
	"kafsck/cli/internal/folder"
	"kafsck/cli/internal/input"
	"kafsck/cli/internal/statement"
	"kafsck/incident"
	"kafsck/internal/answer/supplement"
	"kafsck/internal/base/exit"
	"kafsck/serverlog"
)

// readTails compares the bundles in a folder, and asks for what other replicas need from this broker.
func readTails(ctx context.Context, a *console.App, dir string, leaders map[string]int32, o *collect.Options) (err error) {
	var run *folder.Run
	paths := []string{dir}
	if folder.Is(dir) {
		if run, err = folder.Enter(dir, folder.Command{App: a}); err != nil {
			return err
		}
		paths = run.Inputs
	}
	c, err := input.Discover(a, paths, nil)
	if err != nil {
		return err
	}
	defer c.Close()
	if a.ComplainAll(c.Errors); len(c.Brokers) == 0 || len(input.ArchivesOf(c)) == 0 {
		return exit.Usagef("--tails %s: the folder has no bundle", dir).Hint("give the folder with the first bundles of all brokers and a controller")
	}
	logs, err := serverLogsOf(ctx, a, run)
	if err != nil {
		return err
	}
	// The verdict may have known of a crash only from --stopped, and each assumption finds other losses.
	// Its checks of the files can lack detail too.
	for _, stopped := range []bool{true, false} {
		opt := incident.Options{Compare: true, Files: true, Transactions: true, StoppedUnlessProved: stopped, Leaders: leaders, ServerLogs: logs}
		if run != nil {
			run.Stated.Apply(&opt)
		}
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

// serverLogsOf reads the server logs that a folder has, because its verdict asks for the ranges that they name. run may be nil.
func serverLogsOf(ctx context.Context, a *console.App, run *folder.Run) ([]*serverlog.File, error) {
	if run == nil || run.Stated.Last(statement.ServerLog) == "" {
		return nil, nil
	}
	var files input.ServerLogFlag
	for _, value := range run.Stated.Values(statement.ServerLog) {
		if err := files.Set(value); err != nil {
			return nil, err
		}
	}
	zone, err := serverLogZone(run.Stated.Last("server-log-zone"))
	if err != nil {
		return nil, err
	}
	return input.ReadServerLogs(ctx, a, files, serverlog.Options{Zone: zone})
}
