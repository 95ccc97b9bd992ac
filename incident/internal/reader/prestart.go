package reader

import (
	"context"
	"slices"

	"kafsck/incident/internal/model"
	"kafsck/internal/logs/keptend"
	"kafsck/replica"
)

// trimKeptEnds leaves out of a quick run what the ends that kafsck prestart has kept share with their logs. It reports
// whether there was any such part.
func trimKeptEnds(ctx context.Context, inc *model.Inputs, g *PartitionDirs, copies []*model.Copy) (trimmed bool) {
	if !inc.Options.Quick || inc.Options.FilesOnly || g.inFull {
		return false
	}
	for _, m := range g.dirs {
		for i, end := range keptend.Trimmed(ctx, m.Dir) {
			whole := m.Dir.Prestart[i]
			at := slices.IndexFunc(copies, func(c *model.Copy) bool { return c.Log != nil && c.Log.Partition == whole })
			if at >= 0 && end != whole {
				copies[at].Log.Partition = end
				copies[at].Log.Segments = end.Segments
				trimmed = true
			}
		}
	}
	return trimmed
}

// mayNeedKeptEnds reports whether a copy's kept ends may have records that it lacks before its end.
func mayNeedKeptEnds(c *model.Copy) bool {
	return c.State == replica.Live && (!c.Readable() || (len(c.Log.Partition.Prestart) > 0 && keptend.MayLackShared(c.Log)))
}
