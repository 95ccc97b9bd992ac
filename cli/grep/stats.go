package grep

import (
	"context"
	"errors"

	"kafsck/cli/console"
	"kafsck/cli/dump"
	"kafsck/internal/budget"
	"kafsck/internal/exit"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/records/query"
	"kafsck/records/search"
	"kafsck/records/stats"
	"kafsck/replica/visibility"
	"kafsck/report/dumptext"
	"kafsck/report/statistics"
)

// StatsOptions are the flags of kafsck stats.
type StatsOptions struct {
	dump.Options // the selectors and the format of values
	By           dump.Expression
	CSV          bool
}

// Stats sums up the records that the empty pattern finds. by is opt.By, compiled.
func Stats(ctx context.Context, a *console.App, paths []string, by *query.Grouping, opt *StatsOptions) error {
	s := &scan{app: a, opt: &opt.Options, verb: "stats"}
	defer s.close()
	if err := s.open(ctx, paths, search.Query{Measures: true, GroupBy: by}); err != nil {
		return err
	}
	result, err := s.count(ctx, by)
	switch {
	case ctx.Err() != nil:
		return exit.ErrInterrupted
	case errors.Is(err, stats.ErrTooManyGroups):
		return exit.Refusedf("--by %s gives more groups than fit in the memory budget of %s, so no count would be exact; raise --memory, or select fewer records, as with --partition or --times",
			visible.Word(by.Text()), words.Bytes(budget.Memory()))
	case err != nil:
		return err
	}
	s.totals.Matches = result.Total.Records
	s.reportAbsent() // Every sum is a claim about all partitions.
	s.conclude()
	style := statistics.Style{Values: dumptext.ValueFormat(opt.Values), Schemas: s.schemas.Shown(), Full: opt.Full}
	switch {
	case s.json != nil:
		style.WriteJSON(s.json, result)
	case opt.CSV:
		err = style.WriteCSV(a.Output(), result)
	default:
		err = style.Print(a.Output(), result, a.Bits != 0)
	}
	return errors.Join(err, s.finish())
}

// count adds up the records of all logs. A log without any counts too, for the skew between partitions.
func (s *scan) count(ctx context.Context, by *query.Grouping) (*stats.Result, error) {
	counter := stats.NewCounter(by)
	asksState := by != nil && by.NeedsTransactions()
	unbegun := s.logs
	beginUpTo := func(last *log) {
		for len(unbegun) > 0 {
			l := unbegun[0]
			unbegun = unbegun[1:]
			if counter.BeginLog(l.topic, l.name); l == last {
				return
			}
		}
	}
	var current *log
	for l, same := range s.records(ctx) {
		if l != current {
			beginUpTo(l)
			current = l
		}
		h := same[0]
		if h.IsControl() {
			if s.opt.Limit() > 0 {
				s.markers++
			}
			continue
		}
		s.noteKeys(h)
		state := visibility.WithoutLog(h.Record).Transaction
		if state != visibility.None {
			state = s.factsOf(ctx, same).Transaction
		}
		if asksState {
			h = inCopyWith(state, same)
		}
		if err := stats.Add(counter, h, state); err != nil {
			return nil, err
		}
	}
	beginUpTo(nil)
	return counter.Finish(), nil
}

// noteKeys tells --key in which form it has matched.
func (s *scan) noteKeys(h *hit) {
	if len(s.opt.Keys) == 0 {
		return
	}
	for i := range h.Measures.List {
		s.where.Shown(h.Measures.Key(&h.Measures.List[i]))
	}
}

// inCopyWith returns the hit of a copy that shows the outcome of its transaction, because a follower may lack the marker.
func inCopyWith(state visibility.TransactionState, same []*hit) *hit {
	for _, h := range same {
		if h.In.file.TransactionOf(h.Record) == state {
			return h
		}
	}
	return same[0]
}
