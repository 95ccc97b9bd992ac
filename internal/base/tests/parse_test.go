package tests

import (
	"math"
	"strings"
	"testing"
	"time"

	"kafsck/internal/base/parse"
)

func check[T comparable](t *testing.T, read func(string) (T, error), good map[string]T, bad ...string) {
	t.Helper()
	for s, want := range good {
		if got, err := read(s); err != nil || got != want {
			t.Errorf("%q: got %v, %v; want %v", s, got, err, want)
		}
	}
	for _, s := range bad {
		if got, err := read(s); err == nil {
			t.Errorf("%q is read as %v", s, got)
		}
	}
}

func TestTimes(t *testing.T) {
	const at = 1796003529000 // 2026-11-30 01:52:09 UTC
	second := parse.Span{First: at, Last: at + 999}
	check(t, parse.Times, map[string]parse.Span{
		"2026-11-30T01:52:09Z": second, "2026-11-30 01:52:09Z": second, "2026-11-30 01:52:09 UTC": second,
		"2026-11-30t03:52:09+02:00": second, "2026-11-29 20:52:09 -0500": second, "1796003529": second,
		"1796003529000": {First: at, Last: at}, "1796003529ms": {First: at / 1000, Last: at / 1000}, "[2026-11-30 01:52:09,250]": {First: at + 250, Last: at + 250},
		"2026-11-30 01:52": {First: at - 9000, Last: at + 50_999}, "..2026-11-30": {First: math.MinInt64, Last: 1796083199999},
		"2026-11-30 03:52:09+02 – 03:52:10": {First: at, Last: at + 1999},
	}, "", "yesterday", "01/02/2026", "2026-02-30", "2026-11", "20261130", "1796003529000000", "1969-12-31", "-5")
}

func TestNumbers(t *testing.T) {
	both := parse.Span{First: 100, Last: 1999}
	check(t, func(s string) (parse.Span, error) { return parse.Numbers(s, "offset", 5000) }, map[string]parse.Span{
		"100..1999": both, "100-1999": both, "100–1,999": both, "100 to 1999": both, "7": {First: 7, Last: 7}, "7..": {First: 7, Last: math.MaxInt64},
	}, "", "-5", "9..3", "1,2", "1.5", "5001", "1..2..3")
}

func TestSize(t *testing.T) {
	check(t, parse.Size, map[string]float64{"1,024 bytes": 1024, "1.5 KiB": 1536, "2mb": 2e6, "7": 7}, "", "1,5MB", "2Mb", "-1", "1i")
}

func TestDuration(t *testing.T) {
	check(t, parse.Duration, map[string]time.Duration{"-1.5 s": -1500 * time.Millisecond, "1 h 30 min": 90 * time.Minute, "2 days": 48 * time.Hour, "900,000 ms": 15 * time.Minute}, "", "15", "1,5s")
}

func TestList(t *testing.T) {
	check(t, func(s string) (string, error) { return strings.Join(parse.List(s), "|"), nil }, map[string]string{"a,b": "a|b", "a, b and c,": "a|b|c", "t[1,2],u": "t[1,2]|u", ",": ","})
}
