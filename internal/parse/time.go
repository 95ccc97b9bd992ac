package parse

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"kafsck/internal/lazy"
)

var (
	// The groups: date, hour and minute, second, fraction, zone.
	dateTime  = lazy.Regexp(`(?i)^\[?(\d{4}-\d\d-\d\d)(?:(?:T| +)(\d\d?:\d\d)(?::(\d\d)([.,]\d+)?)? *(Z|[+-]\d\d(?::?\d\d)?)?)?( *(?:UTC|GMT))?\]?$`)
	epochTime = lazy.Regexp(`^(` + digits + `) *(s|ms)?$`)
)

// Time reads a [Date], a time or period as kafsck prints it, or a count since 1970, as the milliseconds that it covers.
// A count of ten digits is seconds and any other milliseconds, unless it ends in "s" or "ms".
func Time(s string) (Span, error) {
	if t, ok := Date(s); ok && t.First >= 0 {
		return t, nil
	}
	if t, ok := period(s); ok {
		return t, nil
	}
	if full, ok := withYear(s, time.Now().AddDate(0, -6, 2)); ok { // the latest such day that has begun
		if t, ok := Date(full); ok {
			return t, nil
		}
	}
	if m := epochTime().FindStringSubmatch(Word(s)); m != nil {
		if n, err := Number(m[1]); err == nil && (m[2] != "s" || n < math.MaxInt64/1000) {
			return sinceEpoch(n, m[2])
		}
	}
	return Span{}, fmt.Errorf("%q is not a time; use RFC 3339 (2026-11-30T01:52:09Z), '2026-11-30 01:52' (UTC), or seconds or milliseconds since 1970", s)
}

// zones has the common abbreviations that stand for one offset only. time.Parse would take them all for UTC.
var zones = map[string]string{
	"WET": "+00", "WEST": "+01", "CET": "+01", "CEST": "+02", "EET": "+02", "EEST": "+03", "JST": "+09",
	"EDT": "-04", "EST": "-05", "MDT": "-06", "MST": "-07", "PDT": "-07", "PST": "-08",
}

// TimeNear is Time, but completes a time as a table shows it. "08:33" is on the day of near, and "Dec 25 08:33" in the
// closest year.
func TimeNear(s string, near time.Time) (Span, error) {
	full, ok := withYear(s, near)
	if !ok {
		full = near.UTC().Format("2006-01-02 ") + s
	}
	if t, ok := Date(full); ok && strings.TrimSpace(s) != "" {
		return t, nil
	}
	return Time(s)
}

// withYear rewrites a text that begins with a month and a day.
func withYear(s string, near time.Time) (full string, ok bool) {
	const year = 365 * 24 * time.Hour
	parts := strings.Fields(s)
	if len(parts) < 2 {
		return "", false
	}
	day, err := time.Parse("2006 Jan 2", near.Format("2006 ")+parts[0]+" "+parts[1])
	day = day.AddDate(int(near.Sub(day).Round(year)/year), 0, 0)
	return day.Format("2006-01-02 ") + strings.Join(parts[2:], " "), err == nil
}

// IsPeriod reports whether a text has two times, as in "2026-11-30 01:52:09–01:52:10Z".
func IsPeriod(s string) bool { return strings.Count(s, "–") == 1 }

func period(s string) (Span, bool) {
	begin, end, _ := strings.Cut(s, "–")
	first, ok := Date(begin)
	if !ok || !IsPeriod(s) || !strings.HasSuffix(end, "Z") {
		return Span{}, false
	}
	last, err := TimeNear(end, time.UnixMilli(first.First))
	return Span{first.First, last.Last}, err == nil && 0 <= first.First && first.First <= last.Last
}

// LooksLikeSeconds reports whether a count since 1970 has ten digits. As seconds that is a time
// from 2001 on; as milliseconds it would be in early 1970.
func LooksLikeSeconds(n int64) bool { return 1e9 <= n && n < 1e10 }

// dateInDigits returns the usual form of a date in this century that lacks its separators, or "". No such date has 13 digits,
// as the milliseconds of those years do.
func dateInDigits(digits string) string {
	const compact = "20060102150405"
	if len(digits) == len(compact+"000") {
		digits = digits[:len(compact)]
	}
	isOfThisCentury := strings.HasPrefix(digits, "20") && len(digits) >= len("20060102")
	if !isOfThisCentury || len(digits) > len(compact) || len(digits)%2 != 0 {
		return ""
	}
	t, err := time.Parse(compact[:len(digits)], digits)
	switch {
	case err != nil:
		return ""
	case len(digits) == len("20060102"):
		return t.Format(time.DateOnly)
	case len(digits) < len(compact):
		return t.Format("2006-01-02T15:04")
	}
	return t.Format("2006-01-02T15:04:05")
}

func sinceEpoch(n int64, unit string) (Span, error) {
	date := dateInDigits(strconv.FormatInt(n, 10))
	switch {
	case unit == "ms":
	case unit == "" && date != "":
		return Span{}, fmt.Errorf("%d looks like a date; write %s, or add the unit s or ms for a count since 1970", n, date)
	case unit == "s" || LooksLikeSeconds(n):
		return Span{n * 1000, n*1000 + 999}, nil
	case n/1e15 == 1 || n/1e18 == 1:
		return Span{}, fmt.Errorf("%d looks like microseconds or nanoseconds; give milliseconds, or write %dms", n, n)
	}
	return Span{n, n}, nil
}

// Date reads a date with an optional time and zone; the default zone is UTC. It returns the range
// of milliseconds that the text covers: 2026-11-30 is the entire day, and 2026-11-30 10:00 the
// entire minute.
func Date(s string) (Span, bool) {
	s = strings.TrimSpace(s)
	if at := strings.LastIndexByte(s, ' ') + 1; zones[strings.ToUpper(s[at:])] != "" {
		s = s[:at] + zones[strings.ToUpper(s[at:])]
	}
	m := dateTime().FindStringSubmatch(s)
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
