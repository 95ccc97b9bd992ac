package tui

import (
	"slices"
	"strings"

	"kafsck/internal/words"
	"kafsck/tui/logmap"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// filterHelp explains what can be typed after "/".
var filterHelp = [][2]string{
	{"word", "rows that contain it, or match it as a regular expression; lower case matches any case"},
	{"!word", "rows without it"},
	{`"two words"`, "a phrase, exactly as typed"},
	{"column >= 10 && column2 == x", "by a column's value (== != < <= > >=): numbers, sizes such as 1MiB, text"},
	{`=codec == "lz4" || offset in 10..19`, "a condition in the language of dump --where"},
}

// mainIntents are the global keys that the short help lists, apart from those that move the cursor.
var mainIntents = []ui.Intent{
	ui.Open, goBack, ui.NextPane, openCase, openFilter, ui.SortBy, ui.Next, ui.Faults,
	ui.Mark, openFindings, openCopy, openSave, showCommand, openCommand, quit,
	state.VerdictBinding.Intent, state.MetadataBinding.Intent, state.TxnsBinding.Intent,
}

// openHelp shows the keys of the current screen and the main global ones. It fits a window of 80×24.
func (a *app) openHelp() {
	s := a.top().screen
	table, isTable := s.(ui.Sortable)
	isUnsortable := isTable && table.Unsortable() != ""
	global := slices.DeleteFunc(globalKeysOf(s), func(b ui.Binding) bool {
		return !slices.Contains(mainIntents, b.Intent) || (b.Intent == ui.SortBy && isUnsortable)
	})
	lines := slices.Concat(
		keyColumns("This view", s.Bindings(), a.w),
		keyColumns("Everywhere", global, a.w),
		[]string{"  Move: arrows, h j k l, pgup, pgdown, g, G." + words.When(a.opt.Files == nil, " Find records: :search TEXT")},
	)
	letters := "Rows:"
	for l := narrate.LevelOK; l < narrate.Levels; l++ {
		letters += "  " + l.Symbol() + " " + l.Word()
	}
	lines = append(lines, letters)
	if _, hasMap := findBinding(")", s.Bindings()); hasMap {
		signs := logmap.BriefSigns()
		half := len(signs)/2 + 1
		lines = append(lines, "Map:   "+strings.Join(signs[:half], "  "), "       "+strings.Join(signs[half:], "  "))
	}
	a.overlay = &overlay{title: "Help: press ? again for all keys, the signs, the commands and the filters", lines: lines, isHelp: true, brief: true}
	a.overlay.copyText = strings.Join(a.overlay.lines, "\n")
}

// keyColumns lists keys below a heading, in two columns if the window has room for them.
func keyColumns(heading string, keys []ui.Binding, width int) []string {
	const keyWidth, helpWidth = 7, 30
	if len(keys) == 0 {
		return nil
	}
	var entries [][2]string
	for _, b := range keys {
		if b.IsOpposite {
			entries[len(entries)-1][0] += " " + keyName(b.Keys[0])
		} else {
			entries = append(entries, [2]string{keyName(b.Keys[0]), short(b.Help)})
		}
	}
	rows := len(entries)
	if width >= 80 {
		rows = (rows + 1) / 2
	}
	lines := append([]string{heading}, slices.Repeat([]string{"  "}, rows)...)
	for i, entry := range entries {
		lines[1+i%rows] += ui.Fit(entry[0], keyWidth) + ui.Fit(entry[1], helpWidth) + words.If(i < rows, " ", "")
	}
	return lines
}

// openFullHelp lists every key and command. It is made from the tables that dispatch them, so it cannot miss one.
func (a *app) openFullHelp() {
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
			lines = append(lines, "  "+ui.Fit(strings.Join(names, " "), 18)+" "+b.Help)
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
	for i, l := range slices.Concat(commands, filters) {
		if i == len(commands) {
			head("Filter, after /")
		}
		lines = append(lines, "  "+ui.Fit(l[0], room)+"  "+l[1])
	}
	head("Letters")
	for l := narrate.LevelOK; l < narrate.Levels; l++ {
		lines = append(lines, "  "+ui.Fit(l.Symbol(), 18)+" "+l.Word())
	}
	lines = append(lines, "  "+ui.Fit("a", 18)+" aborted record", "  "+ui.Fit("m", 18)+" marker, or another control record")
	head("The map above the records; d, t, o and ^ also stand before a row")
	for _, sign := range logmap.Signs() {
		lines = append(lines, "  "+ui.Fit(sign[0], 18)+" "+sign[1])
	}
	a.overlay = &overlay{title: "Help", lines: lines, copyText: strings.Join(lines, "\n"), isHelp: true}
}
