package prestart

import (
	"context"
	"slices"

	"kafsck/logdir"
	"kafsck/repair/plan"
	"kafsck/replica/keptend"
)

// needsNoRepairBeforeHoles looks for damage without reading the holes of preallocated segments. It returns false if
// there is no hole. A real plan never comes from that view, so that no change rests on a file system's word.
func needsNoRepairBeforeHoles(ctx context.Context, c *logdir.Case, version string) bool {
	sizes := map[*logdir.File]int64{}
	for p := range c.AllPartitions() {
		log := keptend.SegmentsOf(p)
		if len(log) == 0 {
			continue
		}
		active := log[len(log)-1].Log
		if size := log.DataSize(len(log) - 1); size < active.Size {
			sizes[active] = active.Size
			active.Size = size
		}
	}
	if len(sizes) == 0 {
		return false
	}
	plans, err := planRepair(ctx, c, version)
	for file, size := range sizes {
		file.Size = size
	}
	isNeeded := func(p outcome[string, *plan.Plan]) bool { return p.err != nil || len(p.value.Actions) > 0 }
	return err == nil && !slices.ContainsFunc(plans, isNeeded)
}
