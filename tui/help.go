package tui

import (
	"slices"
	"strings"

	"kafsck/internal/words"
)

// filterHelp explains what can be typed after "/".
var filterHelp = [][2]string{
	{"word", "rows with it in some cell; without capitals, in any case"},
	{"!word", "rows without it"},
	{`"two words"`, "as one"},
	{"column >= 10 && column2 == x", "by a column's value (== != < <= > >=): numbers, sizes such as 1MiB, text"},
	{`=codec == "lz4" || offset in 10..19`, "a condition as for dump --where: also ! ( ) contains startsWith matches nil time > \"2026-11-30\""},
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
	keys := func(list []binding) {
		for _, b := range list {
			var names []string
			for _, k := range b.keys {
				names = append(names, keyName(k))
			}
			lines = append(lines, "  "+fit(strings.Join(names, " "), 16)+" "+b.help)
		}
	}
	if own := s.bindings(); len(own) > 0 {
		head("This view")
		keys(own)
	}
	if t, ok := s.(sortable); ok && t.unsortable() != "" {
		head("Not here: sort. " + words.Capital(t.unsortable()))
	}
	head("Everywhere")
	keys(slices.DeleteFunc(slices.Clone(globalKeys), func(b binding) bool { return whyUnavailable(s, b.intent) != "" }))
	head("Commands")
	var commands, filters [][2]string
	for _, c := range a.commandsOf(s) {
		commands = append(commands, [2]string{":" + strings.TrimSpace(c.name+" "+c.args), c.help})
	}
	if whyUnavailable(s, openFilter) == "" {
		filters = filterHelp
	}
	room := 0
	for _, l := range slices.Concat(commands, filters) {
		room = max(room, width(l[0]))
	}
	for _, l := range commands {
		lines = append(lines, "  "+fit(l[0], room)+"  "+l[1])
	}
	if len(filters) > 0 {
		head("Filter, after /")
	}
	for _, l := range filters {
		lines = append(lines, "  "+fit(l[0], room)+"  "+l[1])
	}
	head("Letters")
	for l := levelOK; l < levels; l++ {
		lines = append(lines, "  "+fit(l.symbol(), 16)+" "+l.word())
	}
	a.overlay = &overlay{title: "Help", lines: lines, copyText: strings.Join(lines, "\n"), headed: true}
}
