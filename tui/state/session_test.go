package state

import "testing"

func TestStandardInputIsNoFileInACommand(t *testing.T) {
	w := &Session{Source: &Source{Typed: func(shown string) string { return "my copies/" + shown }}}
	if got := w.Quoted("-", "t-0"); got != "- 'my copies/t-0'" {
		t.Errorf("got %s", got)
	}
}
