package page

import (
	"strings"
	"testing"
	"unicode/utf8"

	"kafsck/commitment"
	"kafsck/incident"
	"kafsck/internal/verdict"
	"kafsck/internal/words"
)

func TestTableAligns(t *testing.T) {
	rows := Table{Header: []string{"NAME", ">N", "END"}}
	rows.Add("größe", "1", "x")
	rows.Note("below")
	rows.Add("a", "1,000", "y")
	want := []string{
		"  NAME       N  END",
		"  größe      1  x",
		"    below",
		"  a      1,000  y",
	}
	if got := strings.Join(rows.Lines("  "), "\n"); got != strings.Join(want, "\n") {
		t.Errorf("got\n%s", got)
	}
}

func TestIndentedWraps(t *testing.T) {
	for _, n := range []int{0, 1, 30, 400} {
		lines := Wrap("label  ", strings.Repeat("word ", n)+strings.Repeat("x", 300))
		if !strings.HasPrefix(lines[0], "label  ") {
			t.Errorf("%q", lines[0])
		}
		for i, l := range lines {
			if i+1 < len(lines) && utf8.RuneCountInString(l) > words.Width() {
				t.Errorf("line %d is %d wide", i, utf8.RuneCountInString(l))
			}
			if i > 0 && !strings.HasPrefix(l, "       ") {
				t.Errorf("line %d is not indented: %q", i, l)
			}
		}
		if got := strings.Count(strings.Join(lines, "\n"), "word"); got != n {
			t.Errorf("%d words of %d", got, n)
		}
	}
}

// Losses that touch are one range; those that overlap are different records.
func TestSums(t *testing.T) {
	at := func(n int64) *int64 { return &n }
	copies := func(from, to int64) incident.Loss {
		return incident.Loss{From: at(from), To: at(to), Records: at(to - from), Basis: "copy", ToExact: true, Committed: commitment.Yes}
	}
	open := incident.Loss{From: at(9), Basis: "trace", Committed: commitment.Yes}
	nowhere := incident.Loss{Basis: "trace", Committed: commitment.Yes}
	bound := incident.Loss{From: at(5), To: at(9), Records: at(4), Basis: "trace", Committed: commitment.Yes}
	for _, c := range []struct {
		losses        []incident.Loss
		number, where string
	}{
		{[]incident.Loss{copies(100, 200)}, "100 records", "offsets 100–199"},
		{[]incident.Loss{copies(7, 8)}, "1 record", "offset 7"},
		{[]incident.Loss{copies(100, 150), copies(150, 200)}, "100 records", "offsets 100–199"},
		{[]incident.Loss{copies(100, 150), copies(100, 130)}, "80 records", "offsets 100–149 and 100–129"},
		{[]incident.Loss{bound}, "at least 4 records", "offsets 5–8"},
		{[]incident.Loss{bound, open}, "at least 4 records", "offsets 5 and above"},
		{[]incident.Loss{open}, "an unknown number of records", "offsets 9 and above"},
		{[]incident.Loss{nowhere}, "an unknown number of records", "the offsets are not recorded"},
		{[]incident.Loss{copies(0, 1), copies(2, 3), copies(4, 5), copies(6, 7), copies(8, 9)}, "5 records", "offsets 0, 2, 4 and 2 more ranges"},
	} {
		s := RangesOf(c.losses, commitment.Yes)
		number := verdict.Total("t", c.losses).Committed.Phrase("")
		if number != c.number || s.Where() != c.where {
			t.Errorf("got %q, %q, want %q, %q", number, s.Where(), c.number, c.where)
		}
	}
}

func TestWideCharactersTakeTwoColumns(t *testing.T) {
	tab := Table{Header: []string{"GROUP", "LAG"}}
	tab.Add("注文処理", "1")
	if got := strings.Join(tab.Lines(""), "\n"); got != "GROUP     LAG\n注文処理  1" {
		t.Error(got)
	}
	if got := Wrap("", strings.Repeat("注文処理 ", 13)); len(got) != 2 {
		t.Errorf("116 columns are not wrapped: %q", got)
	}
}
