package exportrun

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"math"
	"slices"

	"kafsck/cli/dump"
	"kafsck/format/bundle"
	"kafsck/incident"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/records/export"
	"kafsck/replica"
	"kafsck/replica/anomaly"
	"kafsck/replica/visibility"
	"kafsck/report"
	"kafsck/report/inventory"
	"kafsck/verdict"
)

// partition exports one partition, or reports why it is left out. A returned error ends the entire
// export.
func (x *Exporter) partition(ctx context.Context, p *model.Partition) error {
	if len(p.Errors) > 0 {
		x.app.Fail(exit.Incomplete)
		x.text.Unread += len(p.Errors)
		x.app.ComplainAll(p.Errors)
	}
	o := x.o
	out := &inventory.ExportedPartition{Partition: p.Name, TopicID: p.TopicID, Redacted: o.Redact, States: map[string]int64{}}
	defer release(p)
	if o.IsUnproved() {
		return x.exportUnproved(ctx, p, out)
	}
	if o.Lost {
		return x.exportLost(ctx, p, out)
	}
	if o.Picked != nil {
		return x.exportPicked(ctx, p, out)
	}
	c, why, err := x.chooseCopy(p)
	if err != nil {
		return err
	}
	if c == nil && o.BelowStart && !hasRemovedRecords(p) {
		return nil
	}
	if c == nil {
		x.text.LeaveOut(p, why)
		return nil
	}
	hanging := x.hanging(ctx, p)
	src := x.source(p, c, hanging)
	if sharesOnlyName(p, c) {
		src.At.TopicID, out.TopicID = "", ""
	}
	out.Broker, out.State, out.Dir, out.Why = c.Broker, c.State, c.Dir, why
	extent := c.Extent()
	start := dump.FirstServed(p, c)
	out.From, out.To, out.LogEnd = start, c.Log.LogEndOffset, c.Log.LogEndOffset
	if o.NamesSegmentsOf(c.Log.Partition) && !o.Committed {
		out.From = min(start, firstOffset(c))
	}
	x.around = x.findAround(ctx, c)
	x.isLoose = c.Log.Partition.NamedFiles
	defer func() {
		x.around.Close()
		x.around = nil
		x.isLoose = false
	}()
	offsets := &o.Offsets
	if !offsets.Given && !o.BelowStart {
		out.BelowStart = p.EarlierOf(c, out.From).From < out.From
	}
	if offsets.Given {
		out.From, out.To = max(offsets.First, 0), out.LogEnd
		if offsets.Last < math.MaxInt64 {
			out.To = min(out.To, offsets.Last+1)
		}
	}
	if o.BelowStart {
		if out.To = min(out.To, deletedBelow(p, c)); !offsets.Given {
			out.From = 0
		}
	}
	if o.Committed {
		stable := dump.StableOf(p, c)
		if x.around != nil {
			stable = x.around.Stable(ctx)
		}
		out.From = max(out.From, start, stable.From)
		if stable.To < out.To {
			out.To = stable.To
			out.StoppedAt = stable.End
			defer func() {
				if out.StoppedAt == stable.End { // --first may stop earlier
					x.leftOut.AddEnd(c.Dir, stable.End)
				}
			}()
		}
	}
	out.To = max(out.To, out.From)
	if below := extent.InDoubtBelow(); below > max(start, out.From) {
		out.MayBeDeleted = replica.Span{From: max(start, out.From), To: below}
		out.IsDeletionProved = extent.Latest.IsProved()
	}
	for _, an := range c.Log.Anomalies.Kept {
		if an.Kind == anomaly.TornTail && an.Segment == len(c.Log.Segments)-1 && !o.BelowStart {
			out.Tail += an.Length
		}
	}
	src.From, src.To, src.Overlaps = min(max(out.From, firstOffset(c)), out.To), out.To, true
	earlier, err := x.earlierSources(ctx, p, c, out.From, out.To)
	for _, s := range earlier {
		defer s.Log.Release()
	}
	isEmpty := len(earlier) == 0 && src.From >= src.To
	if err != nil || (o.BelowStart && isEmpty) {
		return err
	}
	x.describeEarlier(p, c, earlier, out)
	sources := x.collectedPart(p, append(earlier, src))
	if len(sources) == 0 {
		return nil
	}
	out.From = sources[0].From
	x.noteRemoved(ctx, p, c, out)
	branches := x.branchSources(p, c, hanging)
	x.window = dump.Window{Limit: o.Limit()}
	switch {
	case o.Last > 0:
		records, read := x.lastRecords(ctx, sources, out)
		return x.write(p, out, records, read...)
	case len(branches) == 0 || o.First > 0:
		defer x.where.SearchAhead(ctx, sources, &out.Filtered)()
		return x.write(p, out, x.selected(ctx, recordsOf(ctx, sources, nil), out), sources...)
	}
	out.Why += ", and the records that a leader change has left only in other directories"
	return x.write(p, out, x.selected(ctx, withBranches(ctx, sources, branches, src.Everything()), out), slices.Concat(sources, branches)...)
}

// findAround returns nil unless the answer needs the directory around some named segments.
func (x *Exporter) findAround(ctx context.Context, c *model.Copy) *dump.Around {
	if !x.o.Committed && !c.Log.HasTransactions() {
		return nil
	}
	return dump.FindAround(ctx, x.app, c.Log, x.o.Input.Brokers)
}

// release closes the files of a partition until they are read again.
func release(p *model.Partition) {
	for _, c := range p.Copies {
		if c.Log != nil {
			c.Log.Release()
		}
	}
}

func strayCopies(p *model.Partition) []*model.Copy {
	return lists.Without(p.Copies, func(c *model.Copy) bool { return c.State != replica.Stray })
}

// chooseCopy returns the replica to export, or nil, with the reason in either case.
func (x *Exporter) chooseCopy(p *model.Partition) (c *model.Copy, why string, err error) {
	live := p.Live()
	outOfService := x.o.Stray || len(live) == 0 || p.Removal != ""
	if x.o.Stray {
		live = strayCopies(p)
	} else if outOfService {
		live = lists.Without(p.Copies, func(c *model.Copy) bool { return c.Err == nil && !slices.Contains(p.Directories(), c) })
	}
	live = lists.Filter(live, func(c *model.Copy) bool { return x.o.SelectsBroker(&c.Broker) })
	var readable []*model.Copy
	for _, c := range live {
		switch {
		case x.o.FromSet && !slices.ContainsFunc(x.From, func(b *logdir.Broker) bool { return b.String() == c.Broker.Name }):
			continue
		case c.Err != nil && (x.o.FromSet || len(live) == 1):
			return nil, "", fmt.Errorf("%s: %w", c.Dir, c.Err)
		case c.Err == nil && c.Log != nil && c.State != replica.Cleaned:
			readable = append(readable, c)
		}
	}
	if x.o.FromSet {
		if len(readable) == 0 {
			return nil, fmt.Sprintf("broker %s has no replica of it among the inputs", x.From[0]), nil
		}
		return model.Fullest(readable), fmt.Sprintf("the replica of broker %s (--from)", x.From[0]), nil
	}
	if len(x.o.Brokers) > 0 && len(readable) == 1 {
		return readable[0], "the replica that --broker selects", nil
	}
	if l := p.Ruling.Leader; l != nil && !outOfService {
		for _, c := range live {
			if c.Broker == *l {
				if c.Err != nil {
					return nil, "", fmt.Errorf("%s: %w", c.Dir, c.Err)
				}
				if slices.ContainsFunc(p.Copies, func(o *model.Copy) bool { return o.Extra && o.Broker == c.Broker }) {
					return c, "the newer of the two directories of broker " + c.Broker.Name + " (kafsck diff compares them)", nil
				}
				if len(readable) == 1 {
					return c, "the only replica among the inputs", nil
				}
				return c, "the leader's replica (" + p.Ruling.Why + ")", nil
			}
		}
	}
	switch len(readable) {
	case 0:
		return nil, "no replica that could be read", nil
	case 1:
		why := "the only replica among the inputs"
		if s := readable[0].State; s != replica.Live {
			why = "the only copy among the inputs, a leftover directory: " + string(s)
		}
		return readable[0], why, nil
	}
	first := readable[0]
	if outOfService || x.o.BelowStart { // replicas do not differ below their log start offsets, except in how much they keep
		return model.Fullest(readable), fmt.Sprintf("the longest of %d directories with the latest leader epoch; --from BROKER chooses another", len(readable)), nil
	}
	if !slices.ContainsFunc(readable, func(c *model.Copy) bool { return !c.Log.SameBlocks(first.Log) }) {
		return first, "no leader is known, and all replicas among the inputs are identical", nil
	}
	err = incident.CompareReplicas(x.Inc, p)
	if err != nil && !bundle.IsMissing(err) {
		return nil, "", err
	}
	if err == nil && !verdict.Differ(p) {
		return model.Fullest(readable), "no leader is known, and this is the longest of replicas that agree", nil
	}
	return nil, "no leader is known (" + cmp.Or(p.Ruling.Reason, p.Ruling.Why) + "), and the replicas differ; choose one with --from BROKER", nil
}

func (x *Exporter) hanging(ctx context.Context, p *model.Partition) func(c *model.Copy) func(producer, first int64) bool {
	return x.judgeTransactions(ctx, p).HangingIn
}

// compacted reports whether offsets may be missing from the copy without any loss.
func compacted(p *model.Partition, c *model.Copy) bool {
	return p.Ruling.Policy == "compact" || c.Log.Sparse
}

func (x *Exporter) source(p *model.Partition, c *model.Copy, hanging func(*model.Copy) func(producer, first int64) bool) *export.Source {
	at := export.Place{Partition: p.Name, TopicID: p.TopicID, Broker: -1, BrokerName: c.Broker.Name}
	if c.Broker.Known {
		at.Broker = c.Broker.ID
	}
	s := &export.Source{Log: c.Log, At: at, Served: p.Served(), Compacted: compacted(p, c), MaxBatchBytes: int64(x.o.MaxBatch)}
	if !c.Log.Partition.NamedFiles { // The marker may be in a segment that was not named.
		s.Hanging = hanging(c)
	}
	return s
}

// write writes the selected records of a partition, and reports the records that the sources had to skip.
func (x *Exporter) write(p *model.Partition, out *inventory.ExportedPartition, records iter.Seq2[*export.Record, error], sources ...*export.Source) error {
	w, err := x.target.partition(p, out)
	if err != nil {
		return err
	}
	for _, s := range sources {
		s.Skipped = func(k export.Skipped) { x.skipped(w, out, k) }
		if !x.o.Lost && !p.Compacted() {
			s.Missing = func(from, to int64) {
				if dense := s.Log.DenseFrom(); to > dense {
					x.missing(w, out, max(from, dense), to)
				}
			}
		}
	}
	signs := x.deletionSigns(p)
	for r, err := range records {
		if err != nil {
			return err
		}
		if x.isUndecided(r) {
			out.Undecided.Add(r.Offset)
			continue
		}
		if x.window.IsFull() {
			x.filtered++
			out.Filtered++
			out.StoppedAt = fmt.Sprintf("before offset %d, because of --first", r.Offset)
			break
		}
		if !x.window.Takes() {
			x.filtered++
			out.Filtered++
			continue
		}
		if r.Lost != nil && r.Lost.Cause == export.CauseMarkerLost {
			r.Lost.Mark = export.Mark{Kind: export.NotCompared, Offset: -1} // only the log of the running cluster can decide this
		}
		x.schemas.Attach(r)
		written := r
		if signs.cover(r) {
			written = heldBack(r)
			x.text.HeldBack++
		}
		if err := w.Write(written); err != nil {
			return fmt.Errorf("writing the result: %w", err)
		}
		out.Records++
		x.where.Shown(r.Key)
		if r.Overlaps {
			out.Overlaps.Add(r.Offset)
		}
		out.States[string(r.State)]++
		if r.Control {
			out.Control++
		}
		if l := r.Lost; l != nil && out.Against != nil {
			if l.Cause == export.CauseMarkerLost || l.Cause == export.CauseAbortedLater {
				x.text.BeforeFork++
			} else if l.MayBeDeleted() {
				x.text.MayBeDeleted++
			} else {
				x.text.AddLostRecord(p.Topic, commitment.Grade(l.Committed), r.Control, r.State == visibility.Aborted)
			}
			out.Against.Marks[string(l.Mark.Kind)]++
			out.Against.Grades[commitment.Grade(l.Committed)]++
		}
	}
	x.text.List = append(x.text.List, out)
	x.eachJSON(w, func(j *report.JSON) { j.Exported(out) })
	return w.end(x, out)
}

// eachJSON writes a line to the export, if that is JSON Lines, and to the output of --json.
func (x *Exporter) eachJSON(w *fileWriter, write func(*report.JSON)) {
	for _, j := range []*report.JSON{w.json, x.lines} {
		if j != nil {
			write(j)
		}
	}
}

func (x *Exporter) missing(w *fileWriter, out *inventory.ExportedPartition, from, to int64) {
	out.Lacks(from, to)
	x.eachJSON(w, func(j *report.JSON) { j.Missing(out, from, to) })
}

func (x *Exporter) skipped(w *fileWriter, out *inventory.ExportedPartition, k export.Skipped) {
	if k.TooManyHeaders {
		out.TooManyHeaders++
	}
	if k.Limit {
		out.TooLarge++
		x.app.Fail(exit.Incomplete)
	}
	s := inventory.ExportSkipped{Broker: model.BrokerRef{ID: k.Broker, Known: k.Broker >= 0, Name: k.BrokerName}, File: k.File, Position: k.Position, Length: k.Length,
		From: k.From, To: k.To, Reason: k.Reason, Limit: k.Limit}
	out.SkippedN++
	out.SkippedOf += max(k.To-k.From, 0)
	if len(out.Skipped) < inventory.MaxSkipped {
		out.Skipped = append(out.Skipped, s)
	}
	x.eachJSON(w, func(j *report.JSON) { j.NotExported(out.Partition, out.TopicID, &s) })
}
