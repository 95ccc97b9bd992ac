package check_test

import (
	"testing"

	"kafsck/incident/check"
)

func TestTimestampsInSeconds(t *testing.T) {
	const (
		seconds = "batch ts=1700000000 ; segment 1 ; batch ts=1700000001"
		century = 100 * 365 * 24 * 3600 * 1000
	)
	for name, c := range map[string]struct {
		spec string
		s    check.Subject
		want string
	}{
		"default retention":        {seconds, check.Subject{}, "warning timestamp-in-seconds×2"},
		"compacted":                {seconds, check.Subject{Compacted: true}, "note timestamp-in-seconds×2"},
		"both policies":            {seconds, check.Subject{Compacted: true, AlsoDeletes: true}, "warning timestamp-in-seconds×2"},
		"no limit":                 {seconds, check.Subject{RetentionMs: -1}, "note timestamp-in-seconds×2"},
		"a limit longer than that": {seconds, check.Subject{RetentionMs: century}, "note timestamp-in-seconds×2"},
		"a later batch dates it":   {"batch ts=1700000000 ; batch", check.Subject{}, ""},
	} {
		if got := raisedBy(t, c.spec, c.s, 0); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
