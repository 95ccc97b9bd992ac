package ui

import (
	"os"
	"strings"

	"kafsck/verdict/narrate"
)

// Theme holds the styles that are passed to every view. It mostly uses the terminal's own 16 colours, so that they suit its
// background. A selection is also marked by reverse video or a symbol, and a level by its letter.
type Theme struct {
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

// Found returns the style of a search's match in a longer text.
func (s *Theme) Found() Style { return s.highlight }

// Field returns the style of a field's name in JSON.
func (s *Theme) Field() Style { return s.Key.Bold(false) }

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
	// accent is the colour of headings and keys, and mark that of what the user has marked or searched for.
	type palette struct{ accent, mark, ok, note, warning, damage, loss int }
	var p palette
	var epochs []Style
	switch name {
	case "dark":
		// Most light terminals get this theme too, since they do not set COLORFGBG. So it has no bright yellow, green or cyan.
		p = palette{accent: 6, mark: 3, ok: 2, note: 12, warning: 3, damage: 13, loss: 9}
		epochs = []Style{at(2), at(6), at(13), at(3), at(12), {}}
	case "light":
		const darkOrange = 130 // of the 256 colours, because yellow is faint on white
		p = palette{accent: 4, mark: 5, ok: 2, note: 4, warning: darkOrange, damage: 5, loss: 1}
		epochs = []Style{at(2), at(4), at(5), at(6), at(1), at(0)}
	case "plain":
		epochs = []Style{{}, {bold: true}}
	default:
		return nil, false
	}
	accent := at(p.accent).Bold(true)
	return &Theme{
		Dim:       Style{faint: true},
		Strong:    Style{bold: true},
		Header:    accent,
		Bar:       accent,
		Badge:     Style{reverse: true, bold: true},
		Selected:  Style{reverse: true},
		Cell:      Style{reverse: true, underline: true}, // not bold, which many terminals show as a brighter background
		marked:    at(p.mark).Bold(true),
		Key:       accent,
		highlight: at(p.mark).Reverse(true),
		match:     at(p.mark).Underline(true),
		levels: [narrate.Levels]Style{
			{}, at(p.ok), at(p.note), at(p.warning),
			at(p.damage).Bold(true), at(p.loss).Bold(true), at(p.loss).Bold(true).Underline(true),
		},
		epochs: epochs,
	}, true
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
