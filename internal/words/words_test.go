package words

import (
	"testing"
	"time"
)

func TestLists(t *testing.T) {
	four := Each([]int{1, 2, 3, 4})
	for _, c := range [][2]string{
		{List(nil), ""},
		{Some(four, 3), "1, 2, 3 and 1 more"},
		{Few(four, 3), "1, 2, 3 and 4"},
		{Few(four, 2), "1, 2 and 2 more"},
		{List(four), "1, 2, 3 and 4"}, // Some and Few must not have changed it
		{List(Runs([]int{7, 0, 1, 2, 4, 5}, "a", 9)), "a0–a2, a4, a5 and a7"},
		{List(Runs([]int{1, 3, 5, 6, 9}, "", 2)), "1, 3 and 3 more"},
		{Epochs([]int32{3}), "epoch 3"},
		{Count(1200, "batch", "batches"), "1,200 batches"},
		{Span(5, 5), "5"},
		{Capital(""), ""},
	} {
		if c[0] != c[1] {
			t.Errorf("got %q, want %q", c[0], c[1])
		}
	}
}

func TestRanges(t *testing.T) {
	for _, c := range []struct {
		from, to int64
		want     string
	}{
		{100, 200, "offsets 100–199"},
		{100, 101, "offset 100"},
		{0, 1000000, "offsets 0–999999"}, // no separators: it is pasted into other tools
	} {
		if got := Offsets(c.from, c.to); got != c.want {
			t.Errorf("offsets(%d, %d) = %q, want %q", c.from, c.to, got, c.want)
		}
	}
}

func TestClocks(t *testing.T) {
	at := func(s string) int64 {
		v, err := time.Parse(time.RFC3339, s)
		if err != nil {
			t.Fatal(err)
		}
		return v.UnixMilli()
	}
	for _, c := range []struct{ from, to, want string }{
		{"2026-11-30T01:38:48Z", "2026-11-30T01:38:49Z", "2026-11-30 01:38:48–01:38:49Z"},
		{"2026-11-30T01:38:48Z", "2026-11-30T01:38:48Z", "2026-11-30 01:38:48Z"},
		{"2026-11-30T23:59:59Z", "2026-12-01T00:00:00Z", "2026-11-30 23:59:59Z – 2026-12-01 00:00:00Z"},
	} {
		if got := Period(at(c.from), at(c.to)); got != c.want {
			t.Errorf("clocks(%s, %s) = %q, want %q", c.from, c.to, got, c.want)
		}
	}
	if got := Period(-1, -1); got != "" {
		t.Errorf("a time that is not known prints as %q", got)
	}
}
