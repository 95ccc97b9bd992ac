package jsondepth

import "testing"

func TestExceeds(t *testing.T) {
	for text, want := range map[string]bool{
		``: false, `[[]]`: false, `[[[]]]`: true, `{"a":[{`: true, `[[],[],[]]`: false,
		`["[[[["]`: false, `["\"[[[["]`: false, `["\\",[[`: true, `]]][[[`: true,
	} {
		if got := Exceeds([]byte(text), 2); got != want {
			t.Errorf("%s: got %v", text, got)
		}
	}
}
