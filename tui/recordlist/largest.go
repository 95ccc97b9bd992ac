package recordlist

import (
	"cmp"
	"slices"

	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/tui/ui"
)

// largestRows is how many records a search for the largest lists. It holds twice as many at most.
const largestRows = 1000

// largestKey opens the largest of the records that a screen covers.
func largestKey(what string, open func() ui.Screen) ui.Binding {
	return ui.Key("B", "largest", "the largest records, in "+what, func(ctl ui.Control) { ctl.Push(open()) })
}

func (s *listScreen) largestKey() ui.Binding {
	return largestKey("this list", func() ui.Screen {
		return newSearch(s.session, s.scope, Query{largest: true}, s.area().entire())
	})
}

// largestKeys searches again, because the list may have ended before the largest match.
func (s *searchScreen) largestKeys() []ui.Binding {
	if s.query.largest {
		return nil
	}
	key := largestKey("all that this search matches", func() ui.Screen {
		q := s.query
		q.largest = true
		if s.area == nil {
			return newSearch(s.session, s.scope, q, nil)
		}
		return newSearch(s.session, s.scope, q, s.area.entire())
	})
	return []ui.Binding{s.stoppingFirst(key)}
}

// largestOf returns the largest rows, the largest first. Among equal ones it prefers the earlier.
func largestOf(rows []*row) []*row {
	bySize := slices.SortedStableFunc(slices.Values(rows), func(a, b *row) int { return cmp.Compare(b.record.Len, a.record.Len) })
	return lists.Head(bySize, largestRows)
}

// dropSmall forgets the rows that are no longer among the largest, and raises the size that a new one must exceed.
func (s *scan) dropSmall() {
	kept := map[*row]bool{}
	for _, r := range largestOf(slices.Concat(s.rows, s.current)) {
		kept[r] = true
		s.tooSmall = r.record.Len
	}
	s.rows = lists.Filter(s.rows, func(r *row) bool { return kept[r] })
	moved := map[int]int{}
	var current []*row
	for i, r := range s.current {
		if kept[r] {
			moved[i] = len(current)
			current = append(current, r)
		}
	}
	s.current = current
	for id, i := range s.seen {
		if to, isKept := moved[i]; isKept {
			s.seen[id] = to
		} else {
			delete(s.seen, id)
		}
	}
}

// countLargest begins the headline of n such records.
func countLargest(n int) string {
	if n == 1 {
		return "The largest record"
	}
	return "The " + words.Comma(n) + " largest records"
}
