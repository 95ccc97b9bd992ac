package jsonescape

import (
	"slices"
	"testing"
)

func TestDecoding(t *testing.T) {
	for _, c := range []struct{ stored, once, innermost string }{ // "" stands for nil
		{`plain`, ``, ``},
		{`C:\new`, ``, ``},
		{`"a\/b\tc"`, "\"a/b\tc\"", ``},
		{`Z\u00FCrich`, `Zürich`, ``},
		{`"\ud83d\ude00"`, `"😀"`, ``},
		{`"\ud83d \ude00 \u00f \x"`, `"\ud83d \ude00 \u00f \x"`, ``},
		{`"ends in \`, `"ends in \`, ``},
		{`"C:\\new"`, `"C:\new"`, ``},
		{`"\"no more escapes\""`, `""no more escapes""`, ``},
		{`"Z\\u00fcrich"`, `"Z\u00fcrich"`, `"Zürich"`},
		{`"[1,\"a\\/b\"]"`, `"[1,"a\/b"]"`, `"[1,"a/b"]"`},
		{`"\\\\\\\\u00fc"`, `"\\\\u00fc"`, `"ü"`},
	} {
		once, innermost := Text([]byte(c.stored)), Innermost([]byte(c.stored))
		if string(once) != c.once || string(innermost) != c.innermost {
			t.Errorf("%s: got %s and %s, want %s and %s", c.stored, once, innermost, c.once, c.innermost)
		}
	}
}

func TestMapBack(t *testing.T) {
	stored := []byte(`a\u00fc\q\ud83d\ude00\n`) // aü\q😀 and a line feed
	ranges := [][]int{{0, 1}, {1, 3}, {3, 5}, {5, 9}, {9, 10}}
	MapBack(stored, ranges)
	if want := [][]int{{0, 1}, {1, 7}, {7, 9}, {9, 21}, {21, 23}}; !slices.EqualFunc(ranges, want, slices.Equal) {
		t.Errorf("got %v, want %v", ranges, want)
	}
}

func TestFilter(t *testing.T) {
	for _, c := range []struct {
		text    string
		anyCase bool
		stored  string
		want    bool
	}{
		{"ü", false, `"\u00fc"`, true},
		{"ü", false, `"\\u00fc"`, true},
		{"ü", false, `"\n\u6771"`, false},
		{"😀", false, `"\ud83d\ude00"`, true},
		{"x/y", false, `"\/"`, true},
		{"x", false, `"\u0058"`, false},
		{"x", true, `"\u0058"`, true},
		{"k", true, `"\u212a"`, true}, // the Kelvin sign
		{"x", false, `"\u005cu0078"`, true},
		{"x", false, `no escape \`, false},
	} {
		var f Filter
		f.Add(c.text, c.anyCase)
		if got := f.Accepts([]byte(c.stored)); got != c.want {
			t.Errorf("%q in %s, any case %v: got %v, want %v", c.text, c.stored, c.anyCase, got, c.want)
		}
	}
}
