package reader

import (
	"context"
	"slices"
	"strings"

	"kafsck/incident/model"
	"kafsck/replica"
	"kafsck/replica/keptend"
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

// skipMovedLogs leaves out the moved logs whose last batch the running leader has. It then has all earlier ones too, unless its log has
// a hole. It reports whether there was any such log.
func skipMovedLogs(g *PartitionDirs, p *model.Partition) (skipped bool) {
	state := model.SurveyOf(p)
	if g.inFull || state == nil || state.Log == nil || len(state.Log.Epochs) == 0 {
		return false
	}
	leader := state.Log
	lacksOldest := leader.Epochs[0].Start < leader.Start
	p.Copies = slices.DeleteFunc(p.Copies, func(c *model.Copy) bool {
		if c.Log == nil || c.Log.Partition.Origin == nil || lacksOldest {
			return false
		}
		origin := c.Log.Partition.Origin
		isNeedless := origin.IsMoved && leader.Has(origin.Last.Epoch, origin.Last.End-1)
		skipped = skipped || isNeedless
		return isNeedless
	})
	return skipped
}

// hasGap reports whether a log lacks offsets, which a moved log may have.
func hasGap(c *model.Copy) bool {
	return c.State == replica.Live && c.Readable() && c.Log.Anomalies.Any(replica.IsGap)
}

func isCompacted(p *model.Partition) bool {
	settings := model.SurveyOf(p).Settings
	return settings != nil && strings.Contains(settings.CleanupPolicy, model.CompactPolicy)
}
