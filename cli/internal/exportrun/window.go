package exportrun

import (
	"context"
	"math"

	"kafsck/export"
)

// window applies --first or --last to the selected records of one partition.
type window struct {
	skip, limit, taken int64
}

func (w *window) isFull() bool { return w.limit > 0 && w.taken == w.limit }

// takes counts the next record, and reports whether it is exported.
func (w *window) takes() bool {
	if w.skip > 0 {
		w.skip--
		return false
	}
	w.taken++
	return true
}

// setWindow prepares the next call of write. With --last, it counts the wanted records of the sources.
func (x *Exporter) setWindow(ctx context.Context, sources []*export.Source, wanted filter) (count int64) {
	x.window = window{limit: x.o.Limit()}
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
	x.window.skip = max(count-x.window.limit, 0)
	return count
}

// setWindowFromEnd is setWindow for the consecutive sources of one log. It returns only as much of their end as --last needs.
func (x *Exporter) setWindowFromEnd(ctx context.Context, sources []*export.Source) []*export.Source {
	const growth = 16
	last := sources[len(sources)-1]
	for back := int64(x.o.Last); back > 0 && back < last.To-last.From; back = min(back, math.MaxInt64/growth) * growth {
		end := *last
		end.From = end.To - back
		if only := []*export.Source{&end}; x.setWindow(ctx, only, x.keepsOf) >= x.window.limit {
			return only
		}
	}
	x.setWindow(ctx, sources, x.keepsOf)
	return sources
}

func (x *Exporter) keepsOf(_ *export.Source, r *export.Record) bool { return x.keeps(r) }
