package narrate

import (
	"cmp"
	"fmt"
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
	for i := range losses {
		l := &losses[i]
		if !slices.Contains(grades, l.Committed) {
			continue
		}
		s.Losses++
		if l.To == nil && slices.ContainsFunc(losses, func(o model.Loss) bool { return isLaterLoss(&o, l) }) {
			continue // "and above" would include all that the log has between the two
		}
		s.ranges = appendRange(s.ranges, rangeOf(l))
	}
	return s
}

// appendRange joins adjacent ranges. Overlapping ones are different records at the same offsets.
func appendRange(ranges []lostRange, r lostRange) []lostRange {
	if last := lists.LastOrNil(ranges); last != nil && r.from >= 0 && last.to == r.from {
		last.to = r.to
		return ranges
	}
	return lists.AppendNew(ranges, r)
}

// LostRanges returns the offset ranges that count as lost, with the offsets below them that could not be counted.
func LostRanges(losses []model.Loss) lossRanges {
	losses = slices.Clone(losses)
	for l := range lists.Pointers(losses) {
		l.From = cmp.Or(l.UncountedFrom, l.From)
	}
	return CountedRanges(losses)
}

// isLaterLoss reports whether l is a proved loss at higher offsets than another one.
func isLaterLoss(l, other *model.Loss) bool {
	isHigher := l.From != nil && other.From != nil && *l.From > *other.From
	return isHigher && l.To != nil && l.Committed == commitment.Yes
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
