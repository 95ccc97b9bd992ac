package tui_test

import (
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/tui"
)

func TestSummaryIsThatOfStats(t *testing.T) {
	dir := fixture.Unpack(t, "busy/incident")
	for keys, flags := range map[string]string{"/ledger\n=": "--topic ledger", "/ledger\nr=": "--topic ledger --lost", "/state\n=": "--topic state"} {
		_, text := run(append(strings.Fields("stats "+flags), dir)...)
		screen := strings.Join(strings.Fields(tui.Typed(t, dir, keys)), " ")
		_, figures, _ := strings.Cut(text, ": ")
		for line := range strings.Lines(figures) {
			if line = strings.Join(strings.Fields(line), " "); !strings.Contains(screen, line) && !strings.HasPrefix(line, "records share") {
				t.Errorf("stats %s has the line %q, which the screen lacks:\n%s", flags, line, screen)
			}
		}
	}
}
