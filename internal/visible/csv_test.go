package visible

import "testing"

func TestCell(t *testing.T) {
	for in, want := range map[string]string{"": "", "t-0": "t-0", "-1": "-1", "-1+2": "'-1+2", "=A1": "'=A1", " @x": "' @x", "+a.log": "'+a.log",
		"a;b": "a;b", "a;": "a;", "a;=1;@x": "a;'=1;'@x", `a; "+1`: `a; "'+1`, "a\n-1": "a\n'-1", "=a\t=b": "'=a\t'=b"} {
		if got := Cell(in); got != want {
			t.Errorf("Cell(%q) = %q, want %q", in, got, want)
		}
	}
}
