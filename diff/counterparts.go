package diff

import (
	"math"

	"kafsck/internal/spans"
	"kafsck/replica"
)

// Counterparts returns the records that two logs both have although they have forked: those at the same offsets, with a
// Shift of 0, and the retries. An error is a failed read.
func Counterparts(log, holder Content) ([]Match, error) {
	start, _ := log.Bounds()
	forked := spans.Clip(forks(log, holder), start, math.MaxInt64)
	if len(forked) == 0 {
		return nil, nil
	}
	gone, err := Missing(log, holder, forked[0].From, false)
	if err != nil {
		return nil, err
	}
	lacking, matches, err := MatchRetries(log, holder, gone)
	if err != nil {
		return nil, err
	}
	elsewhere := SpansOf(lacking)
	for _, m := range matches {
		elsewhere = append(elsewhere, m.Span)
	}
	var inPlace []replica.Span
	elsewhere = spans.Merge(elsewhere)
	for _, s := range forked {
		inPlace = append(inPlace, spans.Gaps(elsewhere, s.From, s.To)...)
	}
	if inPlace, err = withRecords(holder, inPlace); err != nil {
		return nil, err
	}
	open, err := Unended(log, holder, inPlace)
	for _, s := range inPlace {
		for _, ended := range spans.Gaps(open, s.From, s.To) {
			matches = append(matches, Match{Span: ended})
		}
	}
	for _, s := range open {
		matches = append(matches, Match{Span: s, IsUnended: true})
	}
	return matches, err
}

// withRecords returns the offsets of some ranges at which a log has intact records.
func withRecords(c Content, ranges []replica.Span) (out []replica.Span, err error) {
	for _, s := range ranges {
		for b, err := range c.Blocks(s.From, s.To) {
			if err != nil {
				return nil, err
			}
			if !b.Whole() {
				continue
			}
			runs, err := RecordRuns(c, &b, max(s.From, b.Base), min(s.To, b.Next()))
			if err != nil {
				return nil, err
			}
			for _, run := range runs {
				out = spans.Append(out, run)
			}
		}
	}
	return out, nil
}
