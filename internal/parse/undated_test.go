package parse

import (
	"strings"
	"testing"
	"time"
)

func TestHyphenBetweenTimesIsRefused(t *testing.T) {
	day := time.Date(2026, 12, 26, 0, 0, 0, 0, time.UTC)
	for _, s := range []string{"04:25-04:26", " 4:25-5:00 ", "04:00-05:00", "04:05-10", "04:25:10-04:25:20", "2026-12-26 04:25-04:26", "2026-12-26 13:00-14:00"} {
		if _, err := TimesOn(s, day); err == nil || !strings.Contains(err.Error(), "A..B") {
			t.Errorf("%q: got %v, want an error that names A..B", s, err)
		}
	}
	want := day.Add(9 * time.Hour).UnixMilli()
	for _, s := range []string{"09:00..09:01", "09:00 - 09:01", "04:00-0500", "04:00-05:00..04:01-05:00", "2026-12-26T04:00:00-05:00"} {
		if got, err := TimesOn(s, day); err != nil || got.First != want {
			t.Errorf("%q: got %v, %v, want a start at %d", s, got, err, want)
		}
	}
}

func TestRangeIsReadAsMeant(t *testing.T) {
	day := time.Date(2026, 7, 3, 0, 0, 0, 0, time.UTC)
	minutes := func(first, last time.Duration) Span {
		return Span{day.Add(first).UnixMilli(), day.Add(last+time.Minute).UnixMilli() - 1}
	}
	const h = time.Hour
	check(t, func(s string) (Span, error) { return TimesOn(s, day) }, map[string]Span{
		"2026-07-03 09:00..15:00 CEST":             minutes(7*h, 13*h),
		"2026-07-03 09:00 CEST..15:00":             minutes(7*h, 13*h),
		"2026-07-03 08:00..9:00 -0500":             minutes(13*h, 14*h),
		"2026-07-03T09:00+02:00..2026-07-03T15:00": minutes(7*h, 13*h),
		"2026-07-03 09:00 UTC..15:00 CEST":         minutes(9*h, 13*h),
		"2026-07-03 09:00+02..15:00Z":              minutes(7*h, 15*h),
		"2026-07-03..2026-07-03 15:00 CEST":        minutes(-2*h, 13*h),
		"2026-07-03 09:00 CEST..2026-07-03":        minutes(7*h, 22*h-time.Minute),
		"09:00+02:00..15:00":                       minutes(7*h, 13*h),
		"09:00..15:00-05:00":                       minutes(14*h, 20*h),
		"23:00..01:00 CEST":                        minutes(21*h, 23*h),
		"2026-07-03 09:00-05:00":                   minutes(14*h, 14*h),
		"2026-07-03 09:00 -10:00":                  minutes(19*h, 19*h),
		"2026-07-03T09:00-10:00":                   minutes(19*h, 19*h),
		"[2026-07-03 09:00:00,000]..15:00 CEST":    minutes(7*h, 13*h),
		"2026-07-03 09:00-1000":                    minutes(19*h, 19*h),
		"2026070309001":                            {2026070309001, 2026070309001},
		"202607030900ms":                           {202607030900, 202607030900},
		"2026070309s":                              {2026070309000, 2026070309999},
		"2000000000":                               {2000000000000, 2000000000999},
	}, "2026-07-03 09:00-10:00", "2026-07-03 23:00-01:00", "2026-07-03 09:00:00-10:00 UTC", "2026-07-03 09:00..15:00 IST",
		"2026070309..", "202607030900..", "..20260703090000", "20260703090000123")
}

func TestClockDigitsAreRefused(t *testing.T) {
	for s, want := range map[string]bool{"0900..1500": true, "900-1500": true, "..150000": true, "9..15": true, "1500": true,
		"0..": false, "1..": false, "900ms..1500ms": false, "6000..": false, "1783036800000..": false, "09:00..15:00": false} {
		if err := RefuseClockDigits(s); (err != nil) != want {
			t.Errorf("%q: got %v", s, err)
		}
	}
}
