package dump

import (
	"context"
	"math"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/internal/parse"
	"kafsck/logdir"
	"kafsck/replica"
)

// maxCounterMs is the highest timestamp that counts as a small number, such as tests write, and not as a time.
const maxCounterMs = 1e9

// FindDay completes times without a date by the period that the selected logs cover. It refuses numbers that look like
// times of day, unless the logs have such small timestamps.
func (r *TimeRange) FindDay(ctx context.Context, a *console.App, paths []string, in *input.Options) error {
	if r.mayBePeriod && !a.Quiet {
		a.Complain("note: the hyphen in --times begins a time zone, so it selects %s; write a range as A..B", r.String())
	}
	if r.doubtful == "" {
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
	var err error
	if parse.IsUndated(r.doubtful) {
		err = r.setSpan(parse.TimesWithin(r.doubtful, period))
	} else if period.First > maxCounterMs {
		err = parse.RefuseClockDigits(r.doubtful)
	}
	if err != nil {
		return exit.Usagef("--times %s: %v", r.doubtful, err)
	}
	return nil
}

// periodOf returns the times of the first and of the newest batch of a log, or zeros.
func periodOf(ctx context.Context, p *logdir.Partition) (firstMs, lastMs int64) {
	log := replica.ReadEnds(ctx, p)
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
