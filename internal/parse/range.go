package parse

import (
	"fmt"
	"math"
	"strings"

	"kafsck/internal/lazy"
)

// Span is a range with both ends included. An open end is the least or the greatest int64.
type Span struct{ First, Last int64 }

var (
	rangeSeparator = lazy.Regexp(`\.\.|[–—…]| to | - `)
	// A hyphen without spaces separates only plain numbers, because dates contain hyphens and -5
	// must not be read as ..5.
	hyphenated = lazy.Regexp(`^([\d,_]+)-([\d,_]*)$`)
	yearMonth  = lazy.Regexp(`^\d{4}-\d{0,2}$`)
	leadingDay = lazy.Regexp(`^\[?(\d{4}-\d\d-\d\d)`)
)

// Numbers reads a range written as A..B, A-B, A–B, A.., ..B or N. No number may exceed limit. what
// is the noun for the numbers in error messages.
func Numbers(s, what string, limit int64) (Span, error) {
	from, to, isRange := cutRange(s)
	return between(from, to, isRange, func(text string) (Span, error) {
		n, err := Number(text)
		if err != nil || n > limit {
			return Span{}, fmt.Errorf("%q is not a valid %s; use A..B (inclusive), A.., ..B or N", text, what)
		}
		return Span{n, n}, nil
	})
}

// Times reads a range of [Time] values, written as for [Numbers]. The second may omit the date, and either may omit
// the zone of the other.
func Times(s string) (Span, error) {
	if yearMonth().MatchString(s) {
		return Time(s)
	}
	from, to, isRange := cutRange(s)
	from, to = shareZone(from, to)
	if m := leadingDay().FindStringSubmatch(from); m != nil && clock().MatchString(to) {
		to = m[1] + " " + to
	}
	return between(from, to, isRange, Time)
}

func cutRange(s string) (from, to string, isRange bool) {
	s = strings.TrimSpace(s)
	if m := hyphenated().FindStringSubmatch(s); m != nil {
		return m[1], m[2], true
	}
	if at := rangeSeparator().FindStringIndex(s); at != nil {
		return strings.TrimSpace(s[:at[0]]), strings.TrimSpace(s[at[1]:]), true
	}
	return s, "", false
}

func between(from, to string, isRange bool, read func(string) (Span, error)) (Span, error) {
	if !isRange {
		return read(from)
	}
	first, last := Span{First: math.MinInt64}, Span{Last: math.MaxInt64}
	var err error
	if from != "" {
		first, err = read(from)
	}
	if to != "" && err == nil {
		last, err = read(to)
	}
	if err == nil && first.First > last.Last {
		err = fmt.Errorf("%s comes after %s", from, to)
	}
	return Span{first.First, last.Last}, err
}
