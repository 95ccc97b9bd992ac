package tui

import "os"

// theme are the looks of everything, handed down to every view. Colours are the 16
// of the terminal itself, so that they fit its background; what is selected is also
// marked by reverse video or a sign, and levels by their letters.
type theme struct {
	name      string
	text      style
	dim       style // less important
	strong    style
	header    style // head of a table
	bar       style // top line
	badge     style // READ-ONLY
	selected  style // the row under the cursor
	cell      style // the cell under the cursor, in that row
	marked    style
	key       style // a key in a help line
	highlight style // what lights up because something else is selected
	match     style
	levels    [levels]style
	// epochs are told apart by these, in turn; neighbours also by their numbers.
	epochs []style
}

// level is the look of a level.
func (s *theme) level(l level) style { return s.levels[l] }

// epoch is the look of a leader epoch.
func (s *theme) epoch(e int32) style {
	n := int32(len(s.epochs))
	return s.epochs[(e%n+n)%n]
}

// themeNamed makes the styles named dark, light or plain.
func themeNamed(name string) (*theme, bool) {
	plain := name == "plain"
	at := func(color int) style {
		if plain {
			return style{}
		}
		return style{color: color + 1}
	}
	st := &theme{name: name, text: style{}}
	st.dim = style{}.Faint(true)
	st.strong = style{}.Bold(true)
	st.selected = style{}.Reverse(true)
	st.cell = style{}.Reverse(true).Bold(true).Underline(true)
	var palette struct{ bar, head, mark, key, hot, match, note, warning, damage, loss, unread, ok int }
	switch name {
	case "dark":
		palette.bar, palette.head, palette.mark, palette.key = 14, 14, 11, 14
		palette.hot, palette.match = 11, 11
		palette.ok, palette.note, palette.warning, palette.damage, palette.loss, palette.unread = 10, 12, 11, 13, 9, 9
		st.epochs = []style{at(10), at(14), at(13), at(11), at(12), at(15)}
	case "light":
		palette.bar, palette.head, palette.mark, palette.key = 4, 4, 5, 4
		palette.hot, palette.match = 5, 5
		palette.ok, palette.note, palette.warning, palette.damage, palette.loss, palette.unread = 2, 4, 3, 5, 1, 1
		st.epochs = []style{at(2), at(4), at(5), at(6), at(1), at(0)}
	case "plain":
		st.epochs = []style{style{}, style{}.Bold(true)}
	default:
		return nil, false
	}
	st.bar = at(palette.bar).Bold(true)
	st.badge = style{}.Reverse(true).Bold(true)
	st.header = at(palette.head).Bold(true)
	st.marked = at(palette.mark).Bold(true)
	st.key = at(palette.key).Bold(true)
	st.highlight = at(palette.hot).Reverse(true)
	st.match = at(palette.match).Underline(true)
	st.levels = [levels]style{
		style{}, at(palette.ok), at(palette.note), at(palette.warning),
		at(palette.damage).Bold(true), at(palette.loss).Bold(true), at(palette.unread).Bold(true).Underline(true),
	}
	return st, true
}

// defaultTheme picks what fits the environment: no colour with NO_COLOR
// (no-color.org) or a terminal that has none; light where COLORFGBG ("foreground;
// background", set by rxvt, Konsole and others) says so. The terminal is not asked: the
// first frame must not wait for an answer. ":theme" changes it.
func defaultTheme(term string) *theme {
	name := "dark"
	switch bg := os.Getenv("COLORFGBG"); {
	case os.Getenv("NO_COLOR") != "" || term == "dumb" || term == "":
		name = "plain"
	case len(bg) > 1 && bg[len(bg)-2] == ';' && (bg[len(bg)-1] == '7'), len(bg) > 2 && bg[len(bg)-3:] == ";15":
		name = "light"
	}
	st, _ := themeNamed(name)
	return st
}
