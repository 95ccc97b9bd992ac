package narrate

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
)

// lossRanges holds the offset ranges of a set of losses. Package verdict counts their records.
type lossRanges struct {
	Losses int
	ranges []lostRange
}

// lostRange is the offset range [from, to). An unknown bound is -1.
type lostRange struct{ from, to int64 }

func (r lostRange) String() string {
	switch {
	case r.from < 0:
		return "unknown"
	case r.to < 0:
		return fmt.Sprintf("%d and above", r.from)
	}
	return words.Span(r.from, r.to)
}

func rangeOf(l *model.Loss) lostRange {
	r := lostRange{-1, -1}
	if l.From != nil {
		r.from = *l.From
		if l.To != nil {
			r.to = *l.To
		}
	}
	return r
}

// RangesOf returns the offset ranges of the losses that have one of the grades.
func RangesOf(losses []model.Loss, grades ...commitment.Grade) lossRanges {
	var s lossRanges
	lastProved := lastProvedFrom(losses)
	var joined rangeJoiner
	for l := range lists.Pointers(losses) {
		if !slices.Contains(grades, l.Committed) {
			continue
		}
		s.Losses++
		if l.To == nil && l.From != nil && *l.From < lastProved {
			continue // "and above" would include all that the log has between the two
		}
		joined.add(rangeOf(l))
	}
	s.ranges = joined.ranges
	return s
}

// rangeJoiner joins adjacent ranges, and leaves out repeated ones. Overlapping ones are different records at the same offsets.
type rangeJoiner struct {
	ranges []lostRange
	closed map[lostRange]bool // all but the last, which can still grow
}

func (j *rangeJoiner) add(r lostRange) {
	last := lists.LastOrNil(j.ranges)
	switch {
	case last == nil:
		j.ranges = []lostRange{r}
		j.closed = map[lostRange]bool{}
	case r.from >= 0 && last.to == r.from:
		last.to = r.to
	case r != *last && !j.closed[r]:
		j.closed[*last] = true
		j.ranges = append(j.ranges, r)
	}
}

// LostRanges returns the offset ranges that count as lost, with the offsets below them that could not be counted.
func LostRanges(losses []model.Loss) lossRanges {
	losses = slices.Clone(losses)
	for l := range lists.Pointers(losses) {
		l.From = cmp.Or(l.UncountedFrom, l.From)
	}
	return CountedRanges(losses)
}

// lastProvedFrom returns the highest offset at which a proved loss with a known end begins.
func lastProvedFrom(losses []model.Loss) int64 {
	last := int64(math.MinInt64)
	for l := range lists.Pointers(losses) {
		if l.From != nil && l.To != nil && l.Committed == commitment.Yes {
			last = max(last, *l.From)
		}
	}
	return last
}

// Where prints the offset ranges, at most four of them.
func (s *lossRanges) Where() string {
	var parts []string
	for _, r := range s.ranges {
		if r.from >= 0 {
			parts = append(parts, r.String())
		}
	}
	switch {
	case len(parts) == 0:
		return "the offsets are not recorded"
	case s.single():
		return "offset " + parts[0]
	}
	return "offsets " + words.List(FewRanges(parts))
}

// single reports whether the ranges consist of one offset.
func (s *lossRanges) single() bool {
	return len(s.ranges) == 1 && s.ranges[0].from >= 0 && s.ranges[0].to == s.ranges[0].from+1
}

// CountedRanges returns the offset ranges of the losses that count.
func CountedRanges(losses []model.Loss) lossRanges {
	return RangesOf(lists.Filter(losses, func(l model.Loss) bool { return l.Counts() }), allGrades...)
}

// LossRange returns the offsets of one loss as a table cell.
func LossRange(l *model.Loss) string {
	if l.From == nil && l.To != nil {
		return fmt.Sprint("up to ", *l.To-1)
	}
	return rangeOf(l).String() + words.If(l.To != nil && l.IsOpenEnded(), " at least", "")
}
