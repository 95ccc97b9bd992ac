package compare

import (
	"context"
	"iter"
	"slices"
	"sort"

	"kafsck/internal/lists"
	"kafsck/report/aligned"
	"kafsck/tui/ui"
)

// diffPart holds rows that were read. last means that the logs have no more rows in that direction.
type diffPart struct {
	rows []aligned.Row
	last bool
}

// goTo cancels pending reads and shows the rows around an offset.
func (s *diffScreen) goTo(offset int64, ctl ui.Control) ui.Task {
	ctl.Restart()
	return s.load(offset)
}

// load reads a new window around an offset.
func (s *diffScreen) load(offset int64) ui.Task {
	d := *s.src
	s.window.Reading, offset = true, max(min(offset, d.To), d.From)
	return ui.Then(func(ctx context.Context) (diffPart, error) {
		margin := d.Context
		if margin < 0 {
			margin = diffAhead / 2
		}
		head, err := d.Before(ctx, offset, margin)
		if err != nil {
			return diffPart{}, err
		}
		at, since := aligned.Place{offset, offset}, margin
		if len(head) > 0 {
			at, since = lists.Last(head).Next, aligned.NoFold
			for i := range at { // the two sides may have reached different offsets
				at[i] = max(at[i], head[0].At)
			}
		}
		rows, last, err := d.Forward(ctx, at, since, diffAhead)
		return diffPart{append(head, rows...), last}, err
	}, func(p diffPart) ui.Task {
		s.window.Reset(p.rows, false, p.last, sort.Search(len(p.rows), func(i int) bool { return p.rows[i].At > offset })-1)
		return s.extend()
	})
}

// extend reads more rows when the cursor nears either end of the window.
func (s *diffScreen) extend() ui.Task {
	before, after := s.window.Lacks(s.Height + 50)
	if !before && !after {
		return nil
	}
	s.window.Reading = true
	d, rows := *s.src, s.window.Items
	return ui.Then(func(ctx context.Context) (p diffPart, err error) {
		if after {
			p.rows, p.last, err = d.Forward(ctx, lists.Last(rows).Next, equalRun(slices.Backward(rows)), diffAhead)
		} else {
			p.rows, p.last, err = d.Backward(ctx, rows[0].At, equalRun(slices.All(rows)), diffAhead)
		}
		return p, err
	}, func(p diffPart) ui.Task {
		s.window.Extend(p.rows, !after, p.last)
		return s.extend()
	})
}

// equalRun counts the equal rows before the first difference; noFold if a fold comes first.
func equalRun(list iter.Seq2[int, aligned.Row]) (n int) {
	for _, r := range list {
		if r.Fold() {
			return aligned.NoFold
		}
		if r.Hunk >= 0 {
			break
		}
		n++
	}
	return n
}
