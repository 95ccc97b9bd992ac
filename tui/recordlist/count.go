package recordlist

import (
	"cmp"
	"context"
	"iter"

	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/records/search"
	"kafsck/records/stats"
	"kafsck/replica"
	"kafsck/replica/visibility"
	"kafsck/segment"
	"kafsck/tui/ui"
)

// counted is the result of countTask, with what its search has missed.
type counted struct {
	*stats.Result
	found
}

type countedHit = search.Hit[*source]

// countTask returns the task that hands the matches in some logs, or in all logs of some partitions, to package stats.
func countTask(q Query, logs sources, partitions []*partition) ui.Task {
	return func(ctx context.Context) any {
		prepared := q.forSearch()
		prepared.Measures = true
		s := &scan{query: q, prepared: prepared}
		groups := s.begin(ctx, "counting", logs, partitions)
		lists.SortStableBy(groups, func(copies sources) string { return copies[0].log.Dir().Topic })
		for i := range groups {
			groups[i] = groups[i].ascending(ctx)
		}
		readers := s.readersFor(ctx, groups)
		for _, r := range readers {
			defer r.Close()
		}
		counter := stats.NewCounter(nil)
		for _, copies := range groups {
			counter.BeginLog(copies[0].log.Dir().Topic, copies[0].at.Partition)
			var hits []iter.Seq[*countedHit]
			for i, c := range copies {
				hits = append(hits, s.hitsOf(ctx, readers[i], c))
			}
			for same := range search.Merge(hits) {
				if err := cmp.Or(stats.Add(counter, same[0], s.transactionOf(ctx, same)), ctx.Err()); err != nil {
					return err
				}
			}
		}
		s.done = true
		return ui.Result(counted{counter.Finish(), s.found}, ctx.Err())
	}
}

// ascending returns the copies with one more for each run of segments that overlaps others, so that their records are merged.
func (list sources) ascending(ctx context.Context) (copies sources) {
	for _, c := range list {
		var runs [][]*logdir.Segment
		if !c.bounded() {
			runs = (&replica.Source{Partition: c.log.Dir(), State: c.state, Segments: c.log.Segments}).Ascending(ctx)
		}
		if len(runs) < 2 {
			copies = append(copies, c)
			continue
		}
		for _, segments := range runs {
			copies = append(copies, &source{sharedLog: c.sharedLog, index: c.index, from: c.from, to: c.to, only: segments})
		}
	}
	return copies
}

// readersFor returns a reader for the first copy of every log, one for the second, and so on.
func (s *scan) readersFor(ctx context.Context, groups []sources) (readers []*search.Reader) {
	most := 0
	for _, copies := range groups {
		most = max(most, len(copies))
	}
	for range most {
		readers = append(readers, s.engine.Reader(ctx, most))
	}
	for _, copies := range groups {
		for i, c := range copies {
			s.plan(ctx, readers[i], c)
		}
	}
	return readers
}

func (s *scan) hitsOf(ctx context.Context, reader *search.Reader, c *source) iter.Seq[*countedHit] {
	return func(yield func(*countedHit) bool) {
		h := &countedHit{In: c}
		err := s.read(ctx, reader, c, func(_ place, p *search.Part, highest int64) bool {
			return p.Frame.Kind == segment.Embedded || h.Whole(p, highest, yield)
		})
		s.unread = cmp.Or(s.unread, err)
	}
}

// transactionOf returns what the list shows for the transaction of a record.
func (s *scan) transactionOf(ctx context.Context, same []*countedHit) visibility.TransactionState {
	r := same[0].Record
	if state := visibility.WithoutLog(r).Transaction; state == visibility.None {
		return state
	}
	var holders []*source
	for _, h := range same {
		holders = append(holders, h.In)
	}
	facts, _ := cmp.Or(leadersAmong(ctx, holders), holders[0]).lookUp(ctx, r) // After a failure, the outcome counts as unknown.
	return facts.Transaction
}
