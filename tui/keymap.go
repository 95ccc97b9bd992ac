package tui

import "slices"

// The intents that the root keeps.
const (
	goBack       intent = "back"
	goForward    intent = "forward"
	openFilter   intent = "filter"
	openCommand  intent = "command"
	openHelp     intent = "help"
	showCommand  intent = "show-command"
	openCopy     intent = "copy"
	openSave     intent = "save"
	reload       intent = "again"
	stopTasks    intent = "stop"
	openFindings intent = "findings"
	openCase     intent = "case"
	suspend      intent = "suspend"
	quit         intent = "quit"
)

// globalKeys hold on every screen. A screen's own bindings may not take one of them: a
// test compares.
var globalKeys = []binding{
	{keys: []string{"up", "k"}, intent: up, help: "up"},
	{keys: []string{"down", "j"}, intent: down, help: "down"},
	{keys: []string{"left", "h"}, intent: left, help: "column to the left"},
	{keys: []string{"right", "l"}, intent: right, help: "column to the right"},
	{keys: []string{"pgup", "ctrl+b"}, intent: pageUp, help: "one page up"},
	{keys: []string{"pgdown", "ctrl+f"}, intent: pageDown, help: "one page down"},
	{keys: []string{"ctrl+u"}, intent: halfUp, help: "half a page up"},
	{keys: []string{"ctrl+d"}, intent: halfDown, help: "half a page down"},
	{keys: []string{"home", "g"}, intent: top, help: "to the first"},
	{keys: []string{"end", "G"}, intent: bottom, help: "to the last"},
	{keys: []string{"enter"}, intent: open, help: "open what is selected"},
	{keys: []string{"tab"}, intent: nextPane, help: "next part of the screen"},
	{keys: []string{"shift+tab"}, intent: prevPane, help: "previous part of the screen"},
	{keys: []string{"n"}, intent: next, help: "next fault or difference"},
	{keys: []string{"N"}, intent: previous, help: "previous fault or difference"},
	{keys: []string{"s"}, intent: sortBy, help: "sort by the selected column; again: the other way; again: as read"},
	{keys: []string{"z"}, intent: faults, help: "only faults, or all again"},
	{keys: []string{" ", "m"}, intent: mark, help: "mark the row, or take the mark away"},
	{keys: []string{"'"}, intent: nextMark, help: "to the next marked row"},

	{keys: []string{"/"}, intent: openFilter, help: "filter: words, !word to leave out, column>=number, =condition"},
	{keys: []string{":"}, intent: openCommand, help: "command line; tab completes"},
	{keys: []string{"?"}, intent: openHelp, help: "this help"},
	{keys: []string{"esc", "[", "alt+left"}, intent: goBack, help: "back; esc takes a filter away first"},
	{keys: []string{"]", "alt+right"}, intent: goForward, help: "forward again"},
	{keys: []string{"O"}, intent: openCase, help: "the case: brokers and partitions"},
	{keys: []string{"F"}, intent: openFindings, help: "all findings"},
	{keys: []string{"x"}, intent: showCommand, help: "the kafsck command for this view", hint: "as a command"},
	{keys: []string{"y"}, intent: openCopy, help: "copy: then c cell, r row, p path, j JSON"},
	{keys: []string{"w"}, intent: openSave, help: "save the table as NAME.csv or NAME.json"},
	{keys: []string{"R"}, intent: reload, help: "read this view again"},
	{keys: []string{"ctrl+c"}, intent: stopTasks, help: "stop what is being read; with nothing running: quit"},
	{keys: []string{"ctrl+z"}, intent: suspend, help: "suspend to the shell"},
	{keys: []string{"q"}, intent: quit, help: "quit"},
}

// whyUnavailable says why a key that holds everywhere does nothing on a screen; "" if it does
// something. One without a table has nothing to sort or to mark.
func whyUnavailable(s screen, in intent) (why string) {
	_, rows := s.(sortable)
	_, filters := s.(filterable)
	_, saves := s.(saver)
	if t, ok := s.(tableHider); ok && t.tableHidden() && slices.Contains([]intent{sortBy, faults, mark, nextMark, openFilter, openSave}, in) {
		return "of the table, which tab shows"
	}
	switch {
	case in == sortBy && !rows:
		return "this view has no columns to sort by"
	case in == faults && !rows:
		return "this view shows all; n goes to the next fault or difference"
	case (in == mark || in == nextMark) && !rows:
		return "this view has no rows to mark"
	case in == openFilter && !filters:
		return "this view has nothing to filter"
	case in == openSave && !saves:
		return "this view has no table to save"
	}
	return ""
}

// findBinding finds the binding of a key: the screen's own first.
func findBinding(key string, own []binding) (binding, bool) {
	for _, list := range [][]binding{own, globalKeys} {
		for _, b := range list {
			if slices.Contains(b.keys, key) {
				return b, true
			}
		}
	}
	return binding{}, false
}

// keyName is what people call a key.
func keyName(key string) string {
	switch key {
	case " ":
		return "space"
	case "up":
		return "↑"
	case "down":
		return "↓"
	case "left":
		return "←"
	case "right":
		return "→"
	}
	return key
}
