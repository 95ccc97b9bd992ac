package diff

import (
	"math"
	"slices"

	"kafsck/replica"
)

// Held returns the sub-ranges of spans in which other holds the same records as
// holder.
func Held(holder, other Content, spans []replica.Span) ([]replica.Span, error) {
	if len(spans) == 0 {
		return nil, nil
	}
	startOther, _ := other.Bounds()
	lacks, err := exactlyMissing(other, holder, spans)
	if err != nil {
		return nil, err
	}
	var out []replica.Span
	for _, s := range spans {
		at := max(s.From, startOther)
		for _, g := range overlapping(lacks, s) {
			if g.To <= at || g.Reason == unended {
				continue
			}
			if g.From > at {
				out = append(out, replica.Span{From: at, To: g.From})
			}
			at = max(at, g.To)
		}
		if at < s.To {
			out = append(out, replica.Span{From: at, To: s.To})
		}
	}
	return out, nil
}

// exactlyMissing compares by offset only, whatever the cleanup policy, because it asks whether the log has these exact
// records. The result is in ascending order and may reach beyond the spans.
func exactlyMissing(log, holder Content, spans []replica.Span) ([]Gone, error) {
	from, to := int64(math.MaxInt64), int64(math.MinInt64)
	for _, s := range spans {
		from, to = min(from, s.From), max(to, s.To)
	}
	startLog, _ := log.Bounds()
	gone, err := missingIn(log, holder, replica.Span{From: max(from, startLog), To: to}, containsSpan)
	return inOrder(slices.Clone(gone)), err
}

// Conflicts returns the parts of spans in which log and holder have different intact records at the same offsets.
func Conflicts(log, holder Content, spans []replica.Span) ([]replica.Span, error) {
	return missingFor(Other, log, holder, spans)
}

// Unended returns the parts of spans whose records the holder has committed, and the log has only in a transaction that
// has not ended. [Missing] and [Held] take them for present.
func Unended(log, holder Content, spans []replica.Span) ([]replica.Span, error) {
	return missingFor(unended, log, holder, spans)
}

func missingFor(reason Reason, log, holder Content, spans []replica.Span) ([]replica.Span, error) {
	if len(spans) == 0 {
		return nil, nil
	}
	lacks, err := exactlyMissing(log, holder, spans)
	if err != nil {
		return nil, err
	}
	var out []replica.Span
	for _, s := range spans {
		for _, g := range overlapping(lacks, s) {
			if lo, hi := max(s.From, g.From), min(s.To, g.To); lo < hi && g.Reason == reason {
				out = append(out, replica.Span{From: lo, To: hi})
			}
		}
	}
	return out, nil
}
