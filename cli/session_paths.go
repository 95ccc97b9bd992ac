package cli

import (
	"errors"
	"io/fs"
	"slices"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/cli/statement"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/report/page"
	"kafsck/verdict/nodes"
	"kafsck/verdict/runbook"
)

// newPaths returns the settings with which the printers name things and decide how much to show.
func (s *session) newPaths(opt *incident.Options) *page.Paths {
	r := s.req
	stopped := r.InForce().Last(statement.Stopped) == statement.On
	table := nodes.Of(s.inc)
	withoutDirectory, unread := splitErrors(s.errors())
	return &page.Paths{
		WithoutDirectory: withoutDirectory, UnreadPaths: unread, HasEmptyFolder: slices.ContainsFunc(s.c.Errors, logdir.PathError.HasNoLogDir),
		Unused: console.UnusedPaths(r.OutDir()), Unfiltered: s.unfilteredCommand(), Down: opt.Down, Freed: opt.Freed,
		Typed: input.Locate(s.c), Again: r.CommandsOnDisk(s.unpacked(), s.scope.Bundles != ""),
		Ambiguous: input.AmbiguousNames(s.c, s.in), Mixed: page.MixedClusters(s.c.Brokers),
		ServerLogs: len(opt.ServerLogs) > 0, Stopped: stopped, CommandConfig: r.CommandConfig, ReleaseNamed: r.NamesKafka(), Full: r.Full, Proof: s.in.NamesPartitions(), OutDir: r.OutDir(),
		Progress: runbook.Progress{Running: opt.Running, Dead: opt.Dead, NoOutage: opt.NoOutage}, Inputs: r.TypedPaths(),
		Accepts: r.Accepts, Bundles: input.BundledBrokers(s.c), Unsure: table.Unsure(s.run.IsRecovered()),
		IsDenied:        slices.ContainsFunc(s.errors(), isDenied),
		Online:          runbook.Online{Address: r.Bootstrap},
		Moments:         moments(s.c, r.Paths),
		NowMs:           presentMs(s.c),
		ByPartition:     len(s.in.Topics) > 0,
		LostFound:       runbook.LostFound{Find: input.LostFound(s.c, s.inc.Clusters), ShowsAll: r.Full || s.app.JSON},
		TakeSteps:       s.app.TakeSteps,
		LacksPartitions: s.lacksPartitions, Nodes: table, Unfinished: input.UnfinishedRepairs(s.c), Newer: newerKafka(s.c.Notes),
	}
}

func isDenied(e logdir.PathError) bool { return errors.Is(e.Err, fs.ErrPermission) }

// splitErrors returns the partitions that have no directory, and the paths of the other errors.
func splitErrors(list []logdir.PathError) (partitions, paths []string) {
	for _, e := range list {
		if missing, ok := errors.AsType[*model.NoDirectoryError](e.Err); ok {
			partitions = append(partitions, missing.Partitions...)
		} else {
			paths = append(paths, e.Path)
		}
	}
	return partitions, lists.Distinct(paths)
}

// unpacked returns how to unpack the inputs, or nil if none is an archive.
func (s *session) unpacked() *input.Unpacked {
	return input.UnpackedInputs(s.c, s.req.Paths, s.req.Input.Brokers)
}

// unfilteredCommand returns the verdict on all partitions if this run judges only some of them, and otherwise "".
func (s *session) unfilteredCommand() string {
	// The JSON of a shard is for a merge, which answers for all partitions.
	if !s.in.IsFiltered() && (s.shard.Count == 0 || s.app.JSON) {
		return ""
	}
	return s.req.Unfiltered().Command("")
}

// moments returns page.Paths.Moments.
func moments(c *logdir.Case, paths []string) (m page.Moments) {
	var earlier, later, earlierDirs []string
	for _, d := range c.LogDirs() {
		switch {
		case d.Broker.IsEarlier:
			earlier, earlierDirs = lists.AppendNew(earlier, d.Input), append(earlierDirs, d.Path)
		case slices.ContainsFunc(c.Brokers, func(b *logdir.Broker) bool { return b.Later == d.Broker }):
			later = lists.AppendNew(later, d.Input)
		}
	}
	if len(earlier) == 0 {
		return m
	}
	if lists.ContainsAny(earlier, later) {
		return page.Moments{Earlier: earlierDirs}
	}
	if len(paths) > 0 && slices.Contains(later, paths[0]) {
		m.Earlier = earlier
	}
	nodes := lists.Without(c.Brokers, func(b *logdir.Broker) bool { return b.IsEarlier })
	if len(nodes) == 1 && nodes[0].IDKnown && len(later) == 1 {
		m.OnlyLater = later[0]
	}
	return m
}
