package tui

import "slices"

// The intents that the root keeps.
const (
	goBack      intent = "back"
	goForward   intent = "forward"
	openFilter  intent = "filter"
	openCommand intent = "command"
	openHelp    intent = "help"
	showCommand intent = "show-command"
	openCopy    intent = "copy"
	openSave    intent = "save"
	again       intent = "again"
	stopWork    intent = "stop"
	openFinds   intent = "findings"
	openCase    intent = "case"
	suspend     intent = "suspend"
	quit        intent = "quit"
)

// globalKeys hold on every screen. A screen's own bindings may not take one of them: a
// test compares.
var globalKeys = []binding{
	{keys: []string{"up", "k"}, in: up, help: "up"},
	{keys: []string{"down", "j"}, in: down, help: "down"},
	{keys: []string{"left", "h"}, in: left, help: "column to the left"},
	{keys: []string{"right", "l"}, in: right, help: "column to the right"},
	{keys: []string{"pgup", "ctrl+b"}, in: pageUp, help: "one page up"},
	{keys: []string{"pgdown", "ctrl+f"}, in: pageDown, help: "one page down"},
	{keys: []string{"ctrl+u"}, in: halfUp, help: "half a page up"},
	{keys: []string{"ctrl+d"}, in: halfDown, help: "half a page down"},
	{keys: []string{"home", "g"}, in: top, help: "to the first"},
	{keys: []string{"end", "G"}, in: bottom, help: "to the last"},
	{keys: []string{"enter"}, in: open, help: "open what is selected"},
	{keys: []string{"tab"}, in: nextPane, help: "next part of the screen"},
	{keys: []string{"shift+tab"}, in: prevPane, help: "previous part of the screen"},
	{keys: []string{"n"}, in: next, help: "next fault or difference"},
	{keys: []string{"N"}, in: previous, help: "previous fault or difference"},
	{keys: []string{"s"}, in: sortBy, help: "sort by the selected column; again: the other way; again: as read"},
	{keys: []string{"z"}, in: faults, help: "only faults, or all again"},
	{keys: []string{" ", "m"}, in: mark, help: "mark the row, or take the mark away"},
	{keys: []string{"'"}, in: nextMark, help: "to the next marked row"},

	{keys: []string{"/"}, in: openFilter, help: "filter: words, !word to leave out, column>=number, =condition"},
	{keys: []string{":"}, in: openCommand, help: "command line; tab completes"},
	{keys: []string{"?"}, in: openHelp, help: "this help"},
	{keys: []string{"esc", "[", "alt+left"}, in: goBack, help: "back; esc takes a filter away first"},
	{keys: []string{"]", "alt+right"}, in: goForward, help: "forward again"},
	{keys: []string{"O"}, in: openCase, help: "the case: brokers and partitions"},
	{keys: []string{"F"}, in: openFinds, help: "all findings"},
	{keys: []string{"x"}, in: showCommand, help: "the kafsck command for this view", hint: "as a command"},
	{keys: []string{"y"}, in: openCopy, help: "copy: then c cell, r row, p path, j JSON"},
	{keys: []string{"w"}, in: openSave, help: "save the table as NAME.csv or NAME.json"},
	{keys: []string{"R"}, in: again, help: "read this view again"},
	{keys: []string{"ctrl+c"}, in: stopWork, help: "stop what is being read; with nothing running: quit"},
	{keys: []string{"ctrl+z"}, in: suspend, help: "suspend to the shell"},
	{keys: []string{"q"}, in: quit, help: "quit"},
}

// idle says why a key that holds everywhere does nothing on a screen; "" if it does
// something. One without a table has nothing to sort or to mark.
func idle(s screen, in intent) (why string) {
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

// lookUp finds the binding of a key: the screen's own first.
func lookUp(key string, own []binding) (binding, bool) {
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
