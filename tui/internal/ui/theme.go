package ui

import (
	"os"
	"strings"

	"kafsck/internal/answer/narrate"
)

// Theme holds the styles that are passed to every view. It uses the terminal's own 16 colours, so that they suit its
// background. A selection is also marked by reverse video or a symbol, and a level by its letter.
type Theme struct {
	name      string
	Text      Style
	Dim       Style // less important
	Strong    Style
	Header    Style // head of a table
	Bar       Style // top line
	Badge     Style // READ-ONLY
	Selected  Style // the row under the cursor
	Cell      Style // the cell under the cursor, in that row
	marked    Style
	Key       Style // a key in a help line
	highlight Style // what corresponds to the selection in another pane
	match     Style
	levels    [narrate.Levels]Style
	// epochs are the colours that leader epochs cycle through.
	epochs []Style
}

// Level returns the style of a level.
func (s *Theme) Level(l narrate.Level) Style { return s.levels[l] }

// Epoch returns the style of a leader epoch.
func (s *Theme) Epoch(e int32) Style {
	n := int32(len(s.epochs))
	return s.epochs[(e%n+n)%n]
}

// ThemeNamed makes the styles named dark, light or plain.
func ThemeNamed(name string) (*Theme, bool) {
	plain := name == "plain"
	at := func(color int) Style {
		if plain {
			return Style{}
		}
		return Style{color: color + 1}
	}
	st := &Theme{name: name, Text: Style{}}
	st.Dim = Style{}.Faint(true)
	st.Strong = Style{}.Bold(true)
	st.Selected = Style{}.Reverse(true)
	st.Cell = Style{}.Reverse(true).Bold(true).Underline(true)
	var palette struct{ bar, head, mark, key, hot, match, note, warning, damage, loss, unread, ok int }
	switch name {
	case "dark":
		palette.bar, palette.head, palette.mark, palette.key = 14, 14, 11, 14
		palette.hot, palette.match = 11, 11
		palette.ok, palette.note, palette.warning, palette.damage, palette.loss, palette.unread = 10, 12, 11, 13, 9, 9
		st.epochs = []Style{at(10), at(14), at(13), at(11), at(12), at(15)}
	case "light":
		palette.bar, palette.head, palette.mark, palette.key = 4, 4, 5, 4
		palette.hot, palette.match = 5, 5
		palette.ok, palette.note, palette.warning, palette.damage, palette.loss, palette.unread = 2, 4, 3, 5, 1, 1
		st.epochs = []Style{at(2), at(4), at(5), at(6), at(1), at(0)}
	case "plain":
		st.epochs = []Style{Style{}, Style{}.Bold(true)}
	default:
		return nil, false
	}
	st.Bar = at(palette.bar).Bold(true)
	st.Badge = Style{}.Reverse(true).Bold(true)
	st.Header = at(palette.head).Bold(true)
	st.marked = at(palette.mark).Bold(true)
	st.Key = at(palette.key).Bold(true)
	st.highlight = at(palette.hot).Reverse(true)
	st.match = at(palette.match).Underline(true)
	st.levels = [narrate.Levels]Style{
		Style{}, at(palette.ok), at(palette.note), at(palette.warning),
		at(palette.damage).Bold(true), at(palette.loss).Bold(true), at(palette.unread).Bold(true).Underline(true),
	}
	return st, true
}

// DefaultTheme picks the theme that fits the environment. It uses no colour if NO_COLOR (no-color.org) is set or the
// terminal has none. It is light if COLORFGBG ("foreground; background", set by rxvt, Konsole and others) says so. It
// does not query the terminal, because the first frame must not wait for an answer. ":theme" changes the theme.
func DefaultTheme(term string) *Theme {
	name := "dark"
	switch bg := os.Getenv("COLORFGBG"); {
	case os.Getenv("NO_COLOR") != "" || term == "dumb" || term == "":
		name = "plain"
	case strings.HasSuffix(bg, ";7"), strings.HasSuffix(bg, ";15"):
		name = "light"
	}
	st, _ := ThemeNamed(name)
	return st
}
