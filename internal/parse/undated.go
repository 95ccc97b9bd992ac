package parse

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"kafsck/internal/lazy"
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
	from, to = shareZone(from, to)
	span, err := between(from, to, isRange, func(text string) (Span, error) { return TimeNear(text, day) })
	crossesMidnight := span.Last > 0 && span.First-span.Last > dayMs/2 && clock().MatchString(to)
	if crossesMidnight {
		return Span{span.First, span.Last + dayMs}, nil
	}
	return span, err
}

var (
	// The groups: the first time with its date, and what follows the hyphen.
	hyphenatedTimes = lazy.Regexp(`^(.*\d:\d\d(?:[.,]\d+)?) *-(\d\d?(?::\d\d){0,2}(?:Z| *UTC| *GMT)?)$`)
	westernZone     = lazy.Regexp(`^(0\d|1[0-2])(:[03]0)?$`)
	// The groups: the hour and the minute on each side of a hyphen.
	hyphenatedMinutes = lazy.Regexp(`[ Tt](\d\d?:\d\d)-(\d\d:\d\d)$`)
)

// MayBePeriod reports whether a single time ends in two times of day without seconds, of which the second is up to half a
// day later.
func MayBePeriod(s string) bool {
	text, _, isRange := cutRange(s)
	m := hyphenatedMinutes().FindStringSubmatch(text)
	if m == nil || isRange {
		return false
	}
	first, _ := time.Parse("15:04", m[1]) // The caller refuses a time that does not exist.
	last, _ := time.Parse("15:04", m[2])
	length := (last.Sub(first).Milliseconds() + dayMs) % dayMs
	return 0 < length && length <= dayMs/2
}

// refuseHyphen fails for a text such as 04:25-04:26, whose second time would be read as a time zone. After a date, a zone that
// exists is taken as one, as in RFC 3339, unless it may as well end a period. With a T, that is still what date -Iminutes prints.
func refuseHyphen(s string) error {
	text, _, isRange := cutRange(s)
	m := hyphenatedTimes().FindStringSubmatch(text)
	if isRange || m == nil {
		return nil
	}
	isInDoubt := MayBePeriod(text) && !strings.ContainsAny(text, "Tt")
	if !IsUndated(text) && westernZone().MatchString(m[2]) && !isInDoubt {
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

var (
	clockDigits = lazy.Regexp(`^([01]?\d|2[0-4])[0-5]\d([0-5]\d)?$`)
	hourDigits  = lazy.Regexp(`^([01]?\d|2[0-4])$`)
)

// RefuseClockDigits fails for a range such as 0900..1500 or 9..15, whose numbers are more likely times of day than the first
// minutes of 1970.
func RefuseClockDigits(s string) error {
	from, to, _ := cutRange(s)
	areHours := hourDigits().MatchString(from) && hourDigits().MatchString(to)
	if !areHours && !clockDigits().MatchString(from) && !clockDigits().MatchString(to) {
		return nil
	}
	return errors.New("that would be milliseconds in the first minutes of 1970; write times of day as in 09:00..15:00, or add the unit as in 900ms..1500ms")
}
