package exportrun

import (
	"context"

	"kafsck/cli/dump"
	"kafsck/records/export"
)

// setWindow prepares the next call of write for lost records. With --last, it counts the wanted records of the sources.
func (x *Exporter) setWindow(ctx context.Context, sources []*export.Source, wanted filter) {
	x.window = dump.Window{Limit: x.o.Limit()}
	if x.o.Last == 0 {
		return
	}
	var count int64
	unjudged := x.unjudged
	for r, err := range recordsOf(ctx, silenced(sources), wanted) {
		if err == nil && !x.isUndecided(r) { // write reports the error
			count++
		}
	}
	x.unjudged = unjudged
	x.window.Skip = max(count-x.o.Limit(), 0)
}
