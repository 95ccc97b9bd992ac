package files

import (
	"testing"
	"time"
)

func TestPeriodNamesAnUnusualYear(t *testing.T) {
	const ms, hour, year = 1796000070000, 3_600_000, 365 * 24 * 3_600_000 // 2026-11-30 00:54:30
	for _, c := range []struct {
		first, last int64
		want        string
	}{
		{ms, ms + hour, "Nov 30 00:54:30–01:54:30"},
		{ms - year, ms - year + hour, "2025-11-30 00:54:30–01:54:30"},
		{ms - year, ms - year + 24*hour, "2025-11-30 00:54–12-01 00:54"},
		{ms - year, ms, "2025-11-30–2026-11-30"},
		{-1, ms - year, "until 2025-11-30 00:54:30"},
		{ms * 1000, ms * 1000, time.UnixMilli(ms*1000).UTC().Format(time.DateTime) + "–" + time.UnixMilli(ms*1000).UTC().Format(time.TimeOnly)},
	} {
		if got := period(c.first, c.last, 2026); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
