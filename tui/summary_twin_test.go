package tui_test

import (
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/tui"
)

func TestSummaryIsThatOfStats(t *testing.T) {
	for _, c := range [][3]string{
		{"incident", "/ledger\n=", "--topic ledger"},
		{"incident", "/ledger\nr=", "--topic ledger --lost"},
		{"healthy-hot", "/=topic == \"state\"\n=", "--topic state"}, // It has overlapping segments.
	} {
		dir, keys, flags := fixture.Unpack(t, "busy/"+c[0]), c[1], c[2]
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
