package rejoin

import (
	"context"
	"slices"

	"kafsck/format/bundle"
	"kafsck/incident/model"
	"kafsck/logdir"
	"kafsck/replica/keptend"
)

func writtenMs(f *logdir.PrestartFile) int64 {
	if f.Bundle == nil {
		return f.Ends.MetadataMs
	}
	return f.Bundle.StartedMs
}

// LastStart compares the logs of a broker with the ends that the newest file of kafsck prestart has in each log directory.
func LastStart(ctx context.Context, cl *model.Cluster, b *logdir.Broker) (ends model.KeptEnds) {
	for _, d := range b.Dirs {
		var newest *logdir.PrestartFile
		for _, f := range d.PrestartFiles {
			isOwn := f.Ends.Node == b.PrestartName() && !f.Ends.Damaged
			isOfEnds := !slices.ContainsFunc(f.Ends.Logs, func(l *bundle.LogEnd) bool { return !l.IsFromStart() })
			if isOwn && isOfEnds && (newest == nil || writtenMs(f) >= writtenMs(newest)) {
				newest = f
			}
		}
		if newest == nil {
			continue
		}
		history := keptend.NewHistory(cl.Metadata, b.ID)
		for _, l := range newest.Logs {
			now := keptend.Compare(ctx, l)
			switch state := history.Judge(newest.Ends, l.LogEnd, now); {
			case state == keptend.Needless:
				ends.Intact++
			case state == keptend.Truncated || l.Fork != nil:
				ends.Truncated++
			default:
				ends.Open++
			}
		}
	}
	return ends
}
