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
