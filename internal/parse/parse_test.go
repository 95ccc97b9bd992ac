package parse

import (
	"math"
	"strings"
	"testing"
	"time"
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
	second := Span{at, at + 999}
	check(t, Times, map[string]Span{
		"2026-11-30T01:52:09Z": second, "2026-11-30 01:52:09Z": second, "2026-11-30 01:52:09 UTC": second,
		"2026-11-30t03:52:09+02:00": second, "2026-11-29 20:52:09 -0500": second, "1796003529": second,
		"1796003529000": {at, at}, "1796003529ms": {at / 1000, at / 1000}, "[2026-11-30 01:52:09,250]": {at + 250, at + 250},
		"2026-11-30 01:52": {at - 9000, at + 50_999}, "..2026-11-30": {math.MinInt64, 1796083199999},
		"2026-11-30 03:52:09+02 – 03:52:10": {at, at + 1999},
	}, "", "yesterday", "01/02/2026", "2026-02-30", "2026-11", "20261130", "1796003529000000", "1969-12-31", "-5")
}

func TestNumbers(t *testing.T) {
	both := Span{100, 1999}
	check(t, func(s string) (Span, error) { return Numbers(s, "offset", 5000) }, map[string]Span{
		"100..1999": both, "100-1999": both, "100–1,999": both, "100 to 1999": both, "7": {7, 7}, "7..": {7, math.MaxInt64},
	}, "", "-5", "9..3", "1,2", "1.5", "5001", "1..2..3")
}

func TestSize(t *testing.T) {
	check(t, Size, map[string]float64{"1,024 bytes": 1024, "1.5 KiB": 1536, "2mb": 2e6, "7": 7}, "", "1,5MB", "2Mb", "-1", "1i")
}

func TestDuration(t *testing.T) {
	check(t, Duration, map[string]time.Duration{"-1.5 s": -1500 * time.Millisecond, "1 h 30 min": 90 * time.Minute, "2 days": 48 * time.Hour, "900,000 ms": 15 * time.Minute}, "", "15", "1,5s")
}

func TestList(t *testing.T) {
	check(t, func(s string) (string, error) { return strings.Join(List(s), "|"), nil }, map[string]string{"a,b": "a|b", "a, b and c,": "a|b|c", "t[1,2],u": "t[1,2]|u", ",": ","})
}
