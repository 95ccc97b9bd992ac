package dump

import (
	"context"
	"math"

	"kafsck/cli/internal/console"
	"kafsck/cli/internal/input"
	"kafsck/internal/base/exit"
	"kafsck/internal/base/lists"
	"kafsck/internal/base/parse"
	"kafsck/internal/logs/logends"
	"kafsck/logdir"
)

// FindDay completes times without a date by the period that the selected logs cover.
func (r *TimeRange) FindDay(ctx context.Context, a *console.App, paths []string, in *input.Options) error {
	if r.undated == "" {
		return nil
	}
	c, _ := logdir.Discover(lists.Without(paths, input.IsPipe), in.SelectedDiscovery(a)) // The verb reports what it cannot read.
	defer c.Close()
	dirs := lists.Filter(input.AllPartitions(c), func(p *logdir.Partition) bool { return in.Selects(p.Topic, p.Partition) })
	period := parse.Span{First: math.MaxInt64, Last: -1}
	for _, p := range dirs {
		if first, last := periodOf(ctx, p); first > 0 {
			period = parse.Span{First: min(period.First, first), Last: max(period.Last, last)}
		}
	}
	if err := r.setSpan(parse.TimesWithin(r.undated, period)); err != nil {
		return exit.Usagef("--times %s: %v", r.undated, err)
	}
	return nil
}

// periodOf returns the times of the first and of the newest batch of a log, or zeros.
func periodOf(ctx context.Context, p *logdir.Partition) (firstMs, lastMs int64) {
	log := logends.Read(ctx, p)
	if log == nil {
		return 0, 0
	}
	defer log.Release()
	for b, err := range log.Outline(0, log.LogEndOffset) {
		if err != nil || b.MaxTimestamp > 0 {
			return b.MaxTimestamp, log.MaxTimestamp
		}
	}
	return 0, 0
}
