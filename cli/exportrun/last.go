package exportrun

import (
	"bytes"
	"context"
	"iter"
	"math"
	"slices"

	"kafsck/records/export"
	"kafsck/records/search"
	"kafsck/replica"
	"kafsck/replica/block"
	"kafsck/report/inventory"
)

// This file finds the records of --last in one log. Like dump and grep, it reads ever longer parts backwards from the end,
// and keeps what it has selected, so that no part is read twice. It cannot use search.FindLast, which goes by the positions in
// one file, because a source may be a bundle, or have corrected offsets.

// entry is a record, a part that was skipped, or a range of missing offsets. It keeps their order until they are written.
type entry struct {
	source  *export.Source
	record  *export.Record
	skipped *export.Skipped
	missing replica.Span
}

// tail is what has been found in the end of a log.
type tail struct {
	entries []entry
	from    int64 // the lowest offset that was read
	count   int64 // of the selected records from there on
	// filtered counts the records that are not among the entries.
	filtered int64
	room     int64 // in bytes; negative if the entries were given up
	emptied  int   // the entries of the current part whose records were given up
}

// lastRecords yields the records of --last among the consecutive sources of one log, and sets out.From. It returns the sources
// whose callbacks it will call.
func (x *Exporter) lastRecords(ctx context.Context, sources []*export.Source, out *inventory.ExportedPartition) (iter.Seq2[*export.Record, error], []*export.Source) {
	t := &tail{room: search.KeptBytes()}
	first, err := x.readEnd(ctx, t, sources)
	sources = sources[first:]
	out.From = t.from
	if err != nil {
		return func(yield func(*export.Record, error) bool) { yield(nil, err) }, sources
	}
	if t.room >= 0 {
		out.Filtered += t.filtered
		return t.replay, sources
	}
	sources[0].From = t.from
	x.window.Skip = max(t.count-x.o.Limit(), 0)
	return x.selected(ctx, recordsOf(ctx, sources, nil), out), sources
}

// readEnd returns the index of the first source that it has read.
func (x *Exporter) readEnd(ctx context.Context, t *tail, sources []*export.Source) (first int, err error) {
	unjudged := x.unjudged
	defer func() {
		if t.room < 0 { // The second reading counts them.
			x.unjudged = unjudged
		}
	}()
	back := x.o.Limit()
	for i, s := range slices.Backward(sources) {
		x.where.SearchInTurn(s, &t.filtered)
		t.from = s.To
		for isEnd := true; isEnd || t.from > s.From; isEnd = false {
			from := s.From
			if s.Log.Ascending && back < t.from-s.From {
				from = t.from - back
			}
			if err := x.prepend(ctx, t, s, from); err != nil || t.count >= x.o.Limit() {
				return i, err
			}
			back = min(back, math.MaxInt64/search.Growth) * search.Growth
		}
	}
	return 0, nil
}

// prepend reads the offsets [from, t.from) of a source. It goes on to the next batch, because there may be damage before that.
func (x *Exporter) prepend(ctx context.Context, t *tail, s *export.Source, from int64) error {
	to := t.from
	needed := x.o.Limit() - t.count
	var entries []entry
	var records []int // indexes in entries, the oldest first
	t.emptied = 0
	part := *s
	part.From = from
	if to < s.To {
		part.To = to + 1
	}
	part.Skipped = func(k export.Skipped) { entries = append(entries, entry{source: s, skipped: &k}) }
	part.Missing = func(first, end int64) {
		if first < to {
			entries = append(entries, entry{source: s, missing: replica.Span{From: first, To: min(end, to)}})
		}
	}
	if s.Select != nil {
		part.Select = func(b *block.Block) ([]int32, bool) {
			if b.Last >= to {
				return nil, false // Its records are counted one by one, as far as they belong to this part.
			}
			return s.Select(b)
		}
	}
	for r, err := range part.Records(ctx) {
		if err != nil {
			return err
		}
		if r.Offset >= to {
			continue
		}
		if !x.keepsOfLog(ctx, r) {
			t.filtered++
			continue
		}
		isCounted := !x.isUndecided(r)
		if isCounted {
			t.count++
		}
		if t.room < 0 {
			continue
		}
		entries = append(entries, entry{record: detached(r)})
		t.room -= sizeOf(r)
		if isCounted {
			records = append(records, len(entries)-1)
		}
		if int64(len(records)) > needed {
			entries, records = t.dropOldest(entries, records)
		}
	}
	t.entries = append(entries, t.entries...)
	t.from = from
	return nil
}

// dropOldest gives up the first of the counted records. The entries are compacted once most of them are empty.
func (t *tail) dropOldest(entries []entry, records []int) ([]entry, []int) {
	const leastEmpty = 1024
	oldest := records[0]
	if t.room >= 0 {
		t.room += sizeOf(entries[oldest].record)
	}
	entries[oldest] = entry{}
	t.filtered++
	records = records[1:]
	if t.emptied++; t.emptied < max(leastEmpty, len(entries)/2) {
		return entries, records
	}
	for i := range records {
		records[i] -= t.emptied
	}
	t.emptied = 0
	return slices.DeleteFunc(entries, func(e entry) bool { return e == entry{} }), records
}

// replay yields the records, and passes the other entries to their sources.
func (t *tail) replay(yield func(*export.Record, error) bool) {
	reported := map[export.Skipped]bool{} // Two parts share the batch at which they meet.
	var missing entry
	flush := func() {
		if s := missing.source; s != nil && s.Missing != nil {
			s.Missing(missing.missing.From, missing.missing.To)
		}
		missing = entry{}
	}
	defer flush()
	for _, e := range t.entries {
		switch {
		case e.record != nil:
			flush()
			if !yield(e.record, nil) {
				return
			}
		case e.skipped != nil && !reported[*e.skipped]:
			flush()
			reported[*e.skipped] = true
			e.source.Skipped(*e.skipped)
		case e.skipped != nil || e.source == nil:
		case e.source == missing.source && e.missing.From == missing.missing.To:
			missing.missing.To = e.missing.To
		default:
			flush()
			missing = e
		}
	}
}

// sizeOf estimates the memory of a detached record in bytes.
func sizeOf(r *export.Record) int64 {
	const fixedBytes, headerBytes = 768, 48
	size := fixedBytes + len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		size += headerBytes + len(h.Key) + len(h.Value)
	}
	return int64(size)
}

// detached returns a copy that stays valid when the next record is read. It lacks the bytes of its batch.
func detached(r *export.Record) *export.Record {
	c := *r
	c.Key = bytes.Clone(r.Key)
	c.Value = bytes.Clone(r.Value)
	c.Headers = slices.Clone(r.Headers)
	for i, h := range c.Headers {
		c.Headers[i].Value = bytes.Clone(h.Value)
	}
	frame := *r.Origin.Frame
	frame.Raw = nil
	frame.Batch.Raw = nil
	stored := *r.Origin.Record
	stored.Key, stored.Value, stored.Headers = c.Key, c.Value, c.Headers
	c.Origin = export.Origin{Frame: &frame, Record: &stored}
	if r.Origin.Legacy != nil {
		c.Origin.Legacy = new(*r.Origin.Legacy)
		c.Origin.Legacy.Record = stored
		c.Origin.Legacy.Raw = nil
	}
	return &c
}
