package exportrun

import (
	"context"
	"iter"
	"slices"

	"kafsck/cli/dump"
	"kafsck/records/export"
	"kafsck/replica/visibility"
	"kafsck/report/inventory"
	"kafsck/segment"
)

// The ranges, --where, --key and --committed are those of dump and grep. Only the walk is export's own, because it reads other
// evidence: the batches of a log with their corrected offsets and epochs, also from bundles, and not files as they are stored.

// selected yields the records that pass the filters, and counts the others.
func (x *Exporter) selected(ctx context.Context, all iter.Seq2[*export.Record, error], out *inventory.ExportedPartition) iter.Seq2[*export.Record, error] {
	return func(yield func(*export.Record, error) bool) {
		for r, err := range all {
			if err == nil && !x.keepsOfLog(ctx, r) {
				out.Filtered++
			} else if !yield(r, err) {
				return
			}
		}
	}
}

// keepsOfLog is keeps for a record of the current log. The marker of its transaction may be in a segment that was not named.
func (x *Exporter) keepsOfLog(ctx context.Context, r *export.Record) bool {
	switch isUnended := r.State == visibility.Open || r.State == visibility.Unknown; {
	case isUnended && x.around != nil:
		r.State = x.around.StateOf(ctx, &segment.Record{Record: *r.Origin.Record, Frame: r.Origin.Frame})
	case isUnended && x.isLoose:
		r.State = dump.StateInLooseLog(r.State)
	}
	return x.keeps(r)
}

// keeps reports whether a record passes the filters, or is undecided.
func (x *Exporter) keeps(r *export.Record) bool {
	o := x.o
	isPicked := !o.Lost || o.Picked == nil || covers(o.Picked[r.Partition], r.Offset)
	isOfBroker := len(o.Brokers) == 0 || slices.Contains(o.Brokers, r.Broker)
	if !isPicked || !isOfBroker || !o.Offsets.Contains(r.Offset) {
		return false
	}
	if !r.Control {
		x.unjudged.CountUnjudged(o.Times.Range, o.Epochs.Range, r.Timestamp, r.LeaderEpoch)
	}
	isCommitted, isUndecided := dump.IsCommitted(r.State)
	mayBeCommitted := !r.Control && (isCommitted || isUndecided)
	if !x.ranges.Selects(r.Offset, r.Timestamp, r.LeaderEpoch) || (o.Committed && !mayBeCommitted) {
		return false
	}
	return x.where.Keeps(r)
}

// isUndecided reports whether --committed leaves out a record because the outcome of its transaction is not known.
func (x *Exporter) isUndecided(r *export.Record) bool {
	_, isUndecided := dump.IsCommitted(r.State)
	return x.o.Committed && isUndecided
}
