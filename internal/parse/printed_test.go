package parse

import (
	"testing"
	"time"
)

func TestPrintedTimesAreAccepted(t *testing.T) {
	want := time.Date(2026, 12, 26, 2, 3, 0, 0, time.UTC)
	for _, text := range []string{"Dec 26 02:03:00", "02:03:00.000", "2026-12-26 03:03 CET", "2026-12-26 02:03:00–02:04:11Z", "2026-12-26 02:03:00Z – 2026-12-27 00:00:00Z"} {
		if got, err := TimeNear(text, want.Add(time.Hour)); err != nil || got.First != want.UnixMilli() {
			t.Errorf("%q: got %v, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "2026-12-26 03:03 IST", "Dec 32 02:03", "2026-12-26 02:03:00–01:00:00Z"} {
		if got, err := TimeNear(text, want); err == nil {
			t.Errorf("%q: got %v", text, got)
		}
	}
}
