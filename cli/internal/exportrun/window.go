package exportrun

import (
	"context"
	"math"

	"kafsck/cli/internal/dump"
	"kafsck/export"
)

// setWindow prepares the next call of write. With --last, it counts the wanted records of the sources.
func (x *Exporter) setWindow(ctx context.Context, sources []*export.Source, wanted filter) (count int64) {
	x.window = dump.Window{Limit: x.o.Limit()}
	if x.o.Last == 0 {
		return 0
	}
	unjudged := x.unjudged
	for r, err := range recordsOf(ctx, silenced(sources), wanted) {
		if err == nil && (!x.o.Committed || r.State != export.Unknown) { // write reports the error
			count++
		}
	}
	x.unjudged = unjudged
	x.window.Skip = max(count-x.o.Limit(), 0)
	return count
}

// setWindowFromEnd is setWindow for the consecutive sources of one log. It returns only as much of their end as --last needs.
func (x *Exporter) setWindowFromEnd(ctx context.Context, sources []*export.Source) []*export.Source {
	const growth = 16
	last := sources[len(sources)-1]
	for back := int64(x.o.Last); back > 0 && back < last.To-last.From; back = min(back, math.MaxInt64/growth) * growth {
		end := *last
		end.From = end.To - back
		if only := []*export.Source{&end}; x.setWindow(ctx, only, x.keepsOf) >= x.o.Limit() {
			return only
		}
	}
	x.setWindow(ctx, sources, x.keepsOf)
	return sources
}

func (x *Exporter) keepsOf(_ *export.Source, r *export.Record) bool { return x.keeps(r) }
