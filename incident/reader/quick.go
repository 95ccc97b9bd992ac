package reader

import (
	"context"
	"slices"
	"sync"

	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/logdir"
	"kafsck/replica"
)

// InFull returns the same directories, to be read in full even in a quick run.
func (g *PartitionDirs) InFull() *PartitionDirs {
	full := *g
	full.inFull = true
	return &full
}

// readQuick replaces the unread logs of the copies with the results of a quick read. It returns false, and
// changes nothing, if the partition must be read in full.
func readQuick(ctx context.Context, inc *model.Inputs, g *PartitionDirs, copies []*model.Copy, opt replica.Options) bool {
	o := inc.Options
	if !o.Quick || o.FilesOnly || g.inFull {
		return false
	}
	sources := make([]replica.Source, len(copies))
	for i, c := range copies {
		if c.Err != nil {
			return false
		}
		sources[i] = c.Log.Source
	}
	logs := replica.ReadQuick(ctx, sources, withChecks(o, opt), replica.Quick{ProbeBytes: o.QuickProbeBytes, SkipCompacted: o.QuickSkipsCompacted || onlyCleanElections(g),
		IgnoreOpenTransactions: o.QuickIgnoresOpenTransactions})
	for i, l := range logs {
		copies[i].Log = l
	}
	return logs != nil
}

// onlyCleanElections reports whether the metadata know the partition, and show no unclean election for it.
func onlyCleanElections(g *PartitionDirs) bool {
	p := &model.Partition{Topic: g.topic, Number: g.Number, Cluster: g.Cluster}
	lookUpMetadata(g, p)
	return len(p.Changes) > 0 && !slices.ContainsFunc(p.Changes, func(c kraft.Change) bool { return c.Unclean || c.Recovering || c.Uncertain })
}

// UnreadRanges returns a function that says which bytes of a directory's own log a quick run skips. It is for
// predictions that run before the partitions are judged. The result is nil unless the run is quick.
func UnreadRanges(ctx context.Context, inc *model.Inputs) func(*logdir.Partition) []logdir.UnreadRange {
	if !inc.Options.Quick {
		return nil
	}
	byDir := map[*logdir.Partition]func() map[*logdir.Partition][]logdir.UnreadRange{}
	for _, g := range List(inc) {
		read := sync.OnceValue(func() map[*logdir.Partition][]logdir.UnreadRange {
			copies, unread := listCopies(g), map[*logdir.Partition][]logdir.UnreadRange{}
			trimKeptEnds(ctx, inc, g, copies)
			if readQuick(ctx, inc, g, copies, replica.Options{}) {
				for _, c := range copies {
					if _, seen := unread[c.Log.Partition]; !seen { // the directory's own log comes first
						unread[c.Log.Partition] = c.Log.Unread
					}
				}
			}
			return unread
		})
		for _, m := range g.dirs {
			byDir[m.Dir] = read
		}
	}
	return func(dir *logdir.Partition) []logdir.UnreadRange {
		if read := byDir[dir]; read != nil {
			return read()[dir]
		}
		return nil
	}
}
