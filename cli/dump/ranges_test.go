package dump

import (
	"math"
	"testing"
)

func TestOffsetRange(t *testing.T) {
	for _, c := range []struct {
		text string
		want OffsetRange
	}{
		{"100..199", OffsetRange{between(100, 199)}},
		{"100..", OffsetRange{between(100, math.MaxInt64)}},
		{"..9", OffsetRange{between(math.MinInt64, 9)}},
		{"1-2", OffsetRange{between(1, 2)}},
		{"7", OffsetRange{between(7, 7)}},
		{"0..0", OffsetRange{between(0, 0)}},
		{"0..9223372036854775807", OffsetRange{between(0, math.MaxInt64)}},
	} {
		r := OffsetRange{}
		if err := r.Set(c.text); err != nil || r != c.want {
			t.Errorf("%s: %+v, %v", c.text, r, err)
		}
		again := OffsetRange{}
		if err := again.Set(r.String()); err != nil || again != r {
			t.Errorf("%s: printed as %s, read as %+v, %v", c.text, r.String(), again, err)
		}
	}
	for _, text := range []string{"", "a", "1..b", "-1", "5..4", "1...2", "..-1", "9223372036854775808", "1..2..3"} {
		r := OffsetRange{}
		if err := r.Set(text); err == nil || r != (OffsetRange{}) {
			t.Errorf("%q: %+v, %v", text, r, err)
		}
	}
	if new(OffsetRange).String() != "" {
		t.Error("everything has a text")
	}
}

func TestDumpRanges(t *testing.T) {
	const second = 1796003509000 // 2026-11-30T01:51:49Z
	for _, c := range []struct {
		text        string
		first, last int64
		shown       string
	}{
		{"5", 5, 5, "5"},
		{"5..9", 5, 9, "5..9"},
		{"..9", math.MinInt64, 9, "..9"},
		{"5..", 5, math.MaxInt64, "5.."},
		{" 5 .. 9 ", 5, 9, "5..9"},
	} {
		var r ByteRange
		if err := r.Set(c.text); err != nil || r != (ByteRange{between(c.first, c.last)}) || r.String() != c.shown {
			t.Errorf("%q: %+v, %v", c.text, r, err)
		}
	}
	for _, c := range []struct {
		text        string
		first, last int64
		doubtful    string
	}{
		{"2026-11-30T01:51:49Z", second, second + 999, ""},
		{"2026-11-30T02:51:49+01:00..", second, math.MaxInt64, ""},
		{"2026-11-30T01:51:49.000Z", second, second, ""},
		{"..2026-11-30T01:51:49.5Z", math.MinInt64, second + 500, ""},
		{"1796003509000..2026-11-30T01:51:49Z", second, second + 999, ""},
		{"0..1", 0, 1, "0..1"},
	} {
		var r TimeRange
		if err := r.Set(c.text); err != nil || r != (TimeRange{bounds: between(c.first, c.last), doubtful: c.doubtful}) {
			t.Errorf("%q: %+v, %v", c.text, r, err)
		}
		var again TimeRange
		if err := again.Set(r.String()); err != nil || again != (TimeRange{bounds: r.bounds}) {
			t.Errorf("%q: %s reads as %+v, %v", c.text, r.String(), again, err)
		}
	}
	for _, text := range []string{"", "-1", "9..5", "x", "5..x", "2026-11-31", "1969-12-31T23:59:59Z", "99999999999999999999"} {
		var b ByteRange
		var ms TimeRange
		if err := b.Set(text); err == nil {
			t.Errorf("%q is taken as positions", text)
		}
		if err := ms.Set(text); err == nil {
			t.Errorf("%q is taken as times", text)
		}
	}
	var all ByteRange
	var ever TimeRange
	if !all.Overlaps(7, 7) || !ever.Overlaps(-1, -1) || all.String() != "" || ever.String() != "" {
		t.Error("the zero range is not everything")
	}
}
