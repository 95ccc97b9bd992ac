package overview

import (
	"slices"
	"testing"

	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

func TestCutKeepsWholeClauses(t *testing.T) {
	const text = "LOST: 40 records; still on brokers 1 and 3; plus 504 aborted records"
	for width, want := range map[int]string{
		42: "LOST: 40 records; …",
		50: "LOST: 40 records; still on brokers 1 and 3; …",
	} {
		if got := wordsThatFit(text, " …", width, 1); got != want {
			t.Errorf("%d columns: got %q, want %q", width, got, want)
		}
	}
}

func TestOnlyTheLabelOfAStatementIsColoured(t *testing.T) {
	st, _ := ui.ThemeNamed("dark")
	l := narrate.Line{Level: narrate.LevelWarning, Label: "NO LEADER", Text: "NO LEADER: 1 partition has no leader."}
	label := st.Level(l.Level).Render("NO LEADER:")
	want := []string{label + " 1 partition", "has no leader."}
	if got := statementLines(l, 23, 2, st); !slices.Equal(got, want) || label == "NO LEADER:" {
		t.Errorf("got %q, want %q with a colour", got, want)
	}
}
