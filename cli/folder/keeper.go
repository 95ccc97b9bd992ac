package folder

import (
	"context"
	"io"

	"kafsck/cli/collect"
	"kafsck/cli/console"
	"kafsck/cli/statement"
	"kafsck/incident/model"
	"kafsck/internal/parse"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/verdict"
	"kafsck/verdict/keep"
)

// Keeper gathers, while the verdict runs with --keep, the records that have to be copied into the folder.
type Keeper struct {
	// WroteTo is the folder once Write has added something to it.
	WroteTo string

	run      *Run
	requests []collect.Request
	ranges   []model.RecordRange
	limit    int64
}

// NewKeeper returns nil unless the newest evidence has log directories outside the folder.
func (r *Run) NewKeeper() *Keeper {
	if !r.Latest().IsOutside() || r.wasClosed {
		return nil
	}
	return &Keeper{run: r, limit: r.CollectLimit()}
}

// Add notes the records of a partition that some replica lacks.
func (k *Keeper) Add(ctx context.Context, p *model.Partition) {
	k.requests = append(k.requests, collect.KeepRequests(ctx, p, k.limit)...)
	for _, x := range p.Facts.Unkept {
		if !x.InBundle && x.Bytes <= k.limit {
			k.ranges = append(k.ranges, x)
		}
	}
}

// CollectLimit returns the size of the largest range that is kept. r may be nil.
func (r *Run) CollectLimit() int64 {
	if r == nil || r.keepLimit() < 0 {
		return keep.DefaultLimit
	}
	return r.keepLimit()
}

// Write writes the bundles of the directories outside the folder, unless it has them already.
func (k *Keeper) Write(ctx context.Context, c *logdir.Case, quickProbeBytes int64) error {
	round := k.run.Latest()
	records := verdict.Saved{}
	var bytes int64
	for _, x := range k.ranges {
		records.Of(x.Partition, x.TopicID).Add(x.Epochs[0], x.From, x.To)
		bytes += x.Bytes
	}
	if bytes > keep.DefaultLimit && k.run.keepLimit() < 0 { // the steps ask first
		k.requests = nil
		clear(records)
	}
	if round.HasKept() && round.Kept.Has(records) {
		return nil
	}
	isOutside := func(hostPath string) bool { return hostPath != "" && !console.Within(hostPath, k.run.Path) }
	unlist := func(partition string, gone []replica.Span) { // a log has changed since it was judged
		for _, held := range records[partition] {
			held.Remove(gone...)
		}
	}
	err := round.Keep(records, func(create func(string) (io.WriteCloser, error)) error {
		opt := collect.Options{Ranges: k.requests, QuickProbeBytes: quickProbeBytes, Gone: unlist}
		return collect.Keep(ctx, k.run.command.App, c, isOutside, opt, create)
	})
	if err != nil {
		return err
	}
	k.WroteTo = k.run.Path
	return k.run.recordRounds()
}

// keepLimit returns the value of --keep-limit, or -1.
func (r *Run) keepLimit() int64 {
	size, err := parse.Size(r.Stated.Last(statement.KeepLimit))
	if err != nil {
		return -1
	}
	return int64(size)
}
