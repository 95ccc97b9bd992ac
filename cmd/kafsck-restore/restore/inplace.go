package restore

import (
	"bytes"
	"cmp"
	"context"
	"iter"

	"kafsck/cmd/kafsck-restore/cluster"
	"kafsck/cmd/kafsck-restore/lostfile"
	"kafsck/cmd/kafsck-restore/match"
	"kafsck/records/receipt"
)

// inPlaceUpTo returns the offset up to which the live log has the history of a lost range, which must have a start and
// leader epochs. It is at most that start if none of its records is back.
//
// The epochs alone do not show that. If a leader crashes and registers again before it is fenced, it keeps its epoch,
// and writes new records under it at the lost offsets.
func (p *Partition) inPlaceUpTo(ctx context.Context, log *cluster.Log, l *receipt.Loss) (int64, error) {
	end, err := endOfEpochs(ctx, log, l.Epochs)
	if err != nil || end <= *l.From {
		return end, err
	}
	c, err := p.compareRange(ctx, log, l, end)
	if err != nil {
		return -1, err
	}
	crashEnd, crashed := p.run.Export.CrashEnds[p.Lost.Name()]
	isUnproved := crashed && l.Saved != receipt.SavedAll
	switch {
	case c.differs, isUnproved:
		return c.sameUpTo, nil
	case crashed && l.To != nil: // no disk had more than this
		return min(end, max(crashEnd, *l.To)), nil
	}
	return end, nil
}

// comparison is how the live log compares with the exported records of one range, offset by offset.
type comparison struct {
	// sameUpTo is the offset after the last record that both have, before any that differs.
	sameUpTo int64
	differs  bool
}

// compareRange reads the offsets of a lost range below end, once in a run.
func (p *Partition) compareRange(ctx context.Context, log *cluster.Log, l *receipt.Loss, end int64) (comparison, error) {
	if c, ok := p.compared[l]; ok {
		return c, nil
	}
	o := &rangeObserver{comparison: comparison{sameUpTo: *l.From}, loss: l}
	if !l.Covers(*l.From, -1) { // the export has none of its records
		return o.comparison, nil
	}
	_, highWatermark, err := log.Bounds(ctx, false)
	if err != nil {
		return o.comparison, err
	}
	next, stop := iter.Pull2(p.Lost.Records())
	defer stop()
	o.next = next
	o.lost, o.err, _ = next()
	live := reader{log: log, observer: o, progress: p.run.Progress, position: *l.From}
	err = live.readTo(ctx, min(end, *l.To, highWatermark), p.run.client.Patience)
	if err = cmp.Or(err, o.err); err == nil {
		p.compared[l] = o.comparison
	}
	return o.comparison, err
}

// rangeObserver makes a comparison from the records of the live log.
type rangeObserver struct {
	comparison
	loss *receipt.Loss
	// lost is the first exported record that the live log has not passed, or nil after the last one.
	lost *lostfile.Record
	next func() (*lostfile.Record, error, bool)
	err  error
}

// Observe skips an offset that only one side has, because compaction or a filter may have removed it from the other.
func (o *rangeObserver) Observe(live *match.Live) {
	for o.lost != nil && (o.lost.Offset < live.Offset || !o.loss.Covers(o.lost.Offset, o.lost.Epoch)) {
		o.lost, o.err, _ = o.next()
	}
	switch {
	case o.differs, o.lost == nil:
	case o.lost.Offset != live.Offset, o.lost.Epoch != live.Epoch:
	case bytes.Equal(o.lost.Body, live.Body):
		o.sameUpTo = live.Offset + 1
	default:
		o.differs = true
	}
}

func (*rangeObserver) ObserveMarker(int64, bool) {}
