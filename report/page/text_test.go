package page_test

import (
	"strings"
	"testing"
	"unicode/utf8"

	"kafsck/internal/words"
	"kafsck/report/page"
	"kafsck/verdict/narrate"
)

func TestTableAligns(t *testing.T) {
	rows := page.Table{Header: []string{"NAME", ">N", "END"}}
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
		lines := page.Wrap("label  ", strings.Repeat("word ", n)+strings.Repeat("x", 300))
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

func TestWideCharactersTakeTwoColumns(t *testing.T) {
	tab := page.Table{Header: []string{"GROUP", "LAG"}}
	tab.Add("注文処理", "1")
	if got := strings.Join(tab.Lines(""), "\n"); got != "GROUP     LAG\n注文処理  1" {
		t.Error(got)
	}
	if got := page.Wrap("", strings.Repeat("注文処理 ", 13)); len(got) != 2 {
		t.Errorf("116 columns are not wrapped: %q", got)
	}
}

func TestNarrationIsEscaped(t *testing.T) {
	const raw, escaped = "a\x1b[2J\n", `a\x1b[2J\n`
	table := page.Table{Header: []string{"", ""}}
	table.Add(raw, raw)
	for _, lines := range [][]string{page.Narration(0, narrate.Lines{{Label: raw, Text: raw}}), table.Lines("")} {
		if len(lines) != 1 || strings.Count(lines[0], escaped) != 2 {
			t.Errorf("got %q", lines)
		}
	}
}
