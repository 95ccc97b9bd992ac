package parse

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"kafsck/internal/base/lazy"
)

var (
	// The groups: date, hour and minute, second, fraction, zone.
	dateTime  = lazy.Regexp(`(?i)^\[?(\d{4}-\d\d-\d\d)(?:(?:T| +)(\d\d?:\d\d)(?::(\d\d)([.,]\d+)?)? *(Z|[+-]\d\d(?::?\d\d)?)?)?( *(?:UTC|GMT))?\]?$`)
	epochTime = lazy.Regexp(`^(` + digits + `) *(s|ms)?$`)
)

// Time reads a [Date], or a count since 1970, as the milliseconds that it covers. A count of ten
// digits is seconds and any other milliseconds, unless it ends in "s" or "ms".
func Time(s string) (Span, error) {
	if t, ok := Date(s); ok && t.First >= 0 {
		return t, nil
	}
	if m := epochTime().FindStringSubmatch(Word(s)); m != nil {
		if n, err := Number(m[1]); err == nil && (m[2] != "s" || n < math.MaxInt64/1000) {
			return sinceEpoch(n, m[2])
		}
	}
	return Span{}, fmt.Errorf("%q is not a time; use RFC 3339 (2026-11-30T01:52:09Z), '2026-11-30 01:52' (UTC), or seconds or milliseconds since 1970", s)
}

// LooksLikeSeconds reports whether a count since 1970 has ten digits. As seconds that is a time
// from 2001 on; as milliseconds it would be in early 1970.
func LooksLikeSeconds(n int64) bool { return 1e9 <= n && n < 1e10 }

func sinceEpoch(n int64, unit string) (Span, error) {
	_, notDate := time.Parse("20060102", strconv.FormatInt(n, 10))
	switch {
	case unit == "ms":
	case unit == "s" || LooksLikeSeconds(n):
		return Span{n * 1000, n*1000 + 999}, nil
	case notDate == nil && n/1e6 == 20:
		return Span{}, fmt.Errorf("%d looks like a date; write %d-%02d-%02d, or %dms for milliseconds since 1970", n, n/10000, n/100%100, n%100, n)
	case n/1e15 == 1 || n/1e18 == 1:
		return Span{}, fmt.Errorf("%d looks like microseconds or nanoseconds; give milliseconds, or write %dms", n, n)
	}
	return Span{n, n}, nil
}

// Date reads a date with an optional time and zone; the default zone is UTC. It returns the range
// of milliseconds that the text covers: 2026-11-30 is the entire day, and 2026-11-30 10:00 the
// entire minute.
func Date(s string) (Span, bool) {
	m := dateTime().FindStringSubmatch(strings.TrimSpace(s))
	if m == nil {
		return Span{}, false
	}
	zone := "+0000"
	if len(m[5]) > 1 {
		zone = (strings.ReplaceAll(m[5], ":", "") + "00")[:len(zone)]
	}
	t, err := time.Parse("2006-01-02 15:04:05-0700", m[1]+" "+cmp.Or(m[2], "00:00")+":"+cmp.Or(m[3], "00")+m[4]+zone)
	length := time.Millisecond
	switch {
	case m[2] == "":
		length = 24 * time.Hour
	case m[3] == "":
		length = time.Minute
	case m[4] == "":
		length = time.Second
	}
	return Span{t.UnixMilli(), t.Add(length).UnixMilli() - 1}, err == nil
}

var (
	unitNames = strings.NewReplacer(" ", "", "days", "d", "day", "d", "hours", "h", "hour", "h",
		"minutes", "m", "minute", "m", "min", "m", "seconds", "s", "second", "s", "sec", "s")
	dayCount      = lazy.Regexp(`\d+(\.\d+)?d`)
	groupedNumber = lazy.Regexp(`[1-9]\d{0,2}(,\d{3})+`)
)

// Duration reads a length of time with its units: 90s, -1.5 s, 1 h 30 min or 7 days.
func Duration(s string) (time.Duration, error) {
	text := groupedNumber().ReplaceAllStringFunc(unitNames.Replace(Word(s)), ungroup.Replace)
	text = dayCount().ReplaceAllStringFunc(text, func(days string) string {
		n, _ := strconv.ParseFloat(strings.TrimSuffix(days, "d"), 64) // an overflow gives +Inf, which is refused below
		return strconv.FormatFloat(24*n, 'f', -1, 64) + "h"
	})
	d, err := time.ParseDuration(text)
	if err != nil {
		return 0, fmt.Errorf("%q is not a duration; use a number with a unit, such as 900000ms, 90s, 15m or 1h", s)
	}
	return d, nil
}
