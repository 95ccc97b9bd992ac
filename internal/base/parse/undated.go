package parse

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"time"

	"kafsck/internal/base/lazy"
)

const dayMs = 24 * 60 * 60 * 1000

var clock = lazy.Regexp(`^\d\d?:\d\d`)

// IsUndated reports whether a range of times begins with a time of day.
func IsUndated(s string) bool {
	from, to, _ := cutRange(s)
	return clock().MatchString(cmp.Or(from, to))
}

// TimesOn is Times, but takes a range without a date to begin on some day. It may end after midnight.
func TimesOn(s string, day time.Time) (Span, error) {
	if err := refuseHyphen(s); err != nil {
		return Span{}, err
	}
	if !IsUndated(s) {
		return Times(s)
	}
	from, to, isRange := cutRange(s)
	span, err := between(from, to, isRange, func(text string) (Span, error) { return TimeNear(text, day) })
	crossesMidnight := span.Last > 0 && span.First-span.Last > dayMs/2 && clock().MatchString(to)
	if crossesMidnight {
		return Span{span.First, span.Last + dayMs}, nil
	}
	return span, err
}

var (
	// The groups: the first time with its date, and what follows the hyphen.
	hyphenatedTimes = lazy.Regexp(`^(.*\d:\d\d(?:[.,]\d+)?) *-(\d\d?(?::\d\d){0,2}Z?)$`)
	westernZone     = lazy.Regexp(`^(0\d|1[0-2])(:[03]0)?$`)
)

// refuseHyphen fails for a text such as 04:25-04:26, whose second time would be read as a time zone. After a date, a zone that
// exists is taken as one, as in RFC 3339.
func refuseHyphen(s string) error {
	text, _, isRange := cutRange(s)
	m := hyphenatedTimes().FindStringSubmatch(text)
	if isRange || m == nil {
		return nil
	}
	if !IsUndated(text) && westernZone().MatchString(m[2]) {
		return nil
	}
	example := "04:25..04:26"
	if clock().MatchString(m[2]) {
		example = m[1] + ".." + m[2]
	}
	return fmt.Errorf("the hyphen could begin a time zone; write a range as A..B, such as '%s', or a zone as in -0500", example)
}

// TimesWithin is TimesOn for the only day on which the range meets a period. It fails if the day is in doubt.
func TimesWithin(s string, period Span) (Span, error) {
	if period.First > period.Last {
		return Span{}, errors.New("the inputs do not show which day is meant; add the date, as in '2026-11-30 08:33'")
	}
	var found []Span
	for day := period.Last + dayMs; day > period.First-3*dayMs && len(found) < 2; day -= dayMs {
		span, err := TimesOn(s, time.UnixMilli(day))
		if err != nil {
			return span, err
		}
		if typed := withoutOpenEnd(span); typed.First <= period.Last && period.First <= typed.Last {
			found = append(found, span)
		}
	}
	first := time.UnixMilli(period.First).UTC().Format(time.DateOnly)
	last := time.UnixMilli(period.Last).UTC().Format(time.DateOnly)
	switch {
	case len(found) == 1:
		return found[0], nil
	case first == last:
		return TimesOn(s, time.UnixMilli(period.Last))
	}
	return Span{}, fmt.Errorf("the inputs reach from %s to %s, so the day is in doubt; add the date, as in '%[2]s 08:33'", first, last)
}

// withoutOpenEnd reduces a range with one end to that moment.
func withoutOpenEnd(s Span) Span {
	switch {
	case s.First == math.MinInt64:
		s.First = s.Last
	case s.Last == math.MaxInt64:
		s.Last = s.First
	}
	return s
}
