package tui

import (
	"slices"
	"strings"

	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/words"
	"kafsck/tui/internal/ui"
)

// filterHelp explains what can be typed after "/".
var filterHelp = [][2]string{
	{"word", "rows that contain it; lower case matches any case"},
	{"!word", "rows without it"},
	{`"two words"`, "a phrase"},
	{"column >= 10 && column2 == x", "by a column's value (== != < <= > >=): numbers, sizes such as 1MiB, text"},
	{`=codec == "lz4" || offset in 10..19`, "a condition in the language of dump --where"},
}

// openHelp lays the help over the screen: made from the key table, the screen's own
// bindings and the commands, so that it cannot miss one.
func (a *app) openHelp() {
	s := a.top().screen
	var lines []string
	head := func(text string) {
		if len(lines) > 0 {
			lines = append(lines, "")
		}
		lines = append(lines, text)
	}
	keys := func(list []ui.Binding) {
		for _, b := range list {
			var names []string
			for _, k := range b.Keys {
				names = append(names, keyName(k))
			}
			lines = append(lines, "  "+ui.Fit(strings.Join(names, " "), 16)+" "+b.Help)
		}
	}
	if own := s.Bindings(); len(own) > 0 {
		head("This view")
		keys(own)
	}
	if t, ok := s.(ui.Sortable); ok && t.Unsortable() != "" {
		head(words.Capital(t.Unsortable()))
	}
	head("Everywhere")
	global := globalKeysOf(s)
	keys(global)
	head("Commands")
	var commands, filters [][2]string
	for _, c := range a.commandsOf(s) {
		commands = append(commands, [2]string{":" + strings.TrimSpace(c.Name+" "+c.Args), c.Help})
	}
	if slices.ContainsFunc(global, func(b ui.Binding) bool { return b.Intent == openFilter }) {
		filters = filterHelp
	}
	room := 0
	for _, l := range slices.Concat(commands, filters) {
		room = max(room, ui.Width(l[0]))
	}
	for _, l := range commands {
		lines = append(lines, "  "+ui.Fit(l[0], room)+"  "+l[1])
	}
	if len(filters) > 0 {
		head("Filter, after /")
	}
	for _, l := range filters {
		lines = append(lines, "  "+ui.Fit(l[0], room)+"  "+l[1])
	}
	head("Letters")
	for l := narrate.LevelOK; l < narrate.Levels; l++ {
		lines = append(lines, "  "+ui.Fit(l.Symbol(), 16)+" "+l.Word())
	}
	a.overlay = &overlay{title: "Help", lines: lines, copyText: strings.Join(lines, "\n"), headed: true}
}
