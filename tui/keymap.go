package tui

import (
	"slices"
	"strings"

	"kafsck/internal/lists"
	"kafsck/tui/files"
	"kafsck/tui/state"
	"kafsck/tui/ui"
)

// The intents that the root handles itself.
const (
	goBack       ui.Intent = "back"
	goForward    ui.Intent = "forward"
	openFilter   ui.Intent = "filter"
	openCommand  ui.Intent = "command"
	typeOffset   ui.Intent = "offset"
	openHelp     ui.Intent = "help"
	showCommand  ui.Intent = "show-command"
	openCopy     ui.Intent = "copy"
	openSave     ui.Intent = "save"
	reload       ui.Intent = "again"
	stopTasks    ui.Intent = "stop"
	openFindings ui.Intent = "findings"
	openCase     ui.Intent = "case"
	suspend      ui.Intent = "suspend"
	quit         ui.Intent = "quit"
)

// globalKeys work on every screen. A screen may give one its own description, but may redefine only / and w.
var globalKeys = []ui.Binding{
	{Keys: []string{"up", "k"}, Intent: ui.Up, Help: "up"},
	{Keys: []string{"down", "j"}, Intent: ui.Down, Help: "down"},
	{Keys: []string{"left", "h"}, Intent: ui.Left, Help: "column to the left"},
	{Keys: []string{"right", "l"}, Intent: ui.Right, Help: "column to the right; in the last column, scroll its text"},
	{Keys: []string{"pgup", "ctrl+b"}, Intent: ui.PageUp, Help: "one page up"},
	{Keys: []string{"pgdown", "ctrl+f"}, Intent: ui.PageDown, Help: "one page down"},
	{Keys: []string{"ctrl+u"}, Intent: ui.HalfUp, Help: "half a page up"},
	{Keys: []string{"ctrl+d"}, Intent: ui.HalfDown, Help: "half a page down"},
	{Keys: []string{"home", "g"}, Intent: ui.Top, Help: "to the first row"},
	{Keys: []string{"end", "G"}, Intent: ui.Bottom, Help: "to the last row"},
	{Keys: strings.Split("123456789", ""), Intent: typeOffset, Help: "go to an offset or a time: 500G, :500, :08:33; 50% goes to the middle, 10j or 10k by ten rows"},
	{Keys: []string{"enter"}, Intent: ui.Open, Help: "open what is selected"},
	{Keys: []string{"tab"}, Intent: ui.NextPane, Help: "next part of the screen"},
	{Keys: []string{"shift+tab"}, Intent: ui.PrevPane, Help: "previous part of the screen"},
	{Keys: []string{"n"}, Intent: ui.Next, Help: "next match or fault, or next difference; matches come first while there is a search or a filter"},
	{Keys: []string{"N"}, Intent: ui.Previous, Help: "previous match or fault, or previous difference"},
	{Keys: []string{"s"}, Intent: ui.SortBy, Help: "sort by the selected column; repeat to reverse, then to reset"},
	{Keys: []string{"z"}, Intent: ui.Faults, Help: "show only rows with a fault, or all again; in the metadata log, hide or show NO_OP"},
	{Keys: []string{" ", "m"}, Intent: ui.Mark, Help: "mark or unmark the row"},
	{Keys: []string{"'"}, Intent: ui.NextMark, Help: "to the next marked row"},

	{Keys: []string{"/"}, Intent: openFilter, Help: "filter the rows; see the end of this help"},
	{Keys: []string{":"}, Intent: openCommand, Help: "command line; tab completes"},
	{Keys: []string{"?"}, Intent: openHelp, Help: "the main keys; press it again for this list"},
	{Keys: []string{"esc", "[", "alt+left"}, Intent: goBack, Help: "back; esc first leaves the details, and clears a filter or a search"},
	{Keys: []string{"]", "alt+right"}, Intent: goForward, Help: "forward again"},
	{Keys: []string{"O"}, Intent: openCase, Help: "the first screen: verdict and topics"},
	{Keys: []string{"F"}, Intent: openFindings, Help: "all findings"},
	state.VerdictBinding,
	state.GroupsBinding,
	state.MetadataBinding,
	state.TxnsBinding,
	{Keys: []string{"x"}, Intent: showCommand, Help: "the command for this view", Hint: "as a command"},
	{Keys: []string{"y"}, Intent: openCopy, Help: "copy to the clipboard; then v value, c cell, r row, p path or j JSON; y w saves the value"},
	{Keys: []string{"w"}, Intent: openSave, Help: "save the table, as NAME.csv or NAME.json"},
	{Keys: []string{"R"}, Intent: reload, Help: "read this view again"},
	{Keys: []string{"ctrl+c"}, Intent: stopTasks, Help: "stop reading; quit if nothing is being read"},
	{Keys: []string{"ctrl+z"}, Intent: suspend, Help: "suspend to the shell"},
	{Keys: []string{"q"}, Intent: quit, Help: "quit"},
}

// needLogs are the intents that mean nothing for a file without its directory.
var needLogs = []ui.Intent{
	typeOffset, ui.Faults, openCase, openFindings, state.VerdictBinding.Intent, state.GroupsBinding.Intent, state.MetadataBinding.Intent,
	state.TxnsBinding.Intent,
}

// whyUnavailable says why a global key does nothing on a screen, or returns "" if the key works. A screen without a
// table has nothing to sort or mark.
func whyUnavailable(s ui.Screen, in ui.Intent) (why string) {
	_, rows := s.(ui.Sortable)
	_, filters := s.(ui.Filterable)
	_, saves := s.(ui.Saver)
	if t, ok := s.(ui.TableHider); ok && t.TableHidden() && slices.Contains([]ui.Intent{ui.SortBy, ui.Faults, ui.Mark, ui.NextMark, openFilter, openSave}, in) {
		return "press tab first, to get to the table"
	}
	_, isLoneFile := s.(*files.Printed)
	switch {
	case isLoneFile && slices.Contains(needLogs, in):
		return "open the file's directory for that"
	case in == ui.SortBy && !rows:
		return "this view has no columns to sort by"
	case in == ui.Faults && !rows:
		return "this view cannot hide rows; n goes to the next fault or difference"
	case (in == ui.Mark || in == ui.NextMark) && !rows:
		return "this view has no rows to mark"
	case in == openFilter && !filters:
		return "this view has nothing to filter"
	case in == openSave && !saves:
		return "this view has no table to save"
	}
	return ""
}

// globalKeysOf returns the global keys that work on a screen. A screen with records redefines / and w.
func globalKeysOf(s ui.Screen) []ui.Binding {
	own := s.Bindings()
	return lists.Without(globalKeys, func(global ui.Binding) bool {
		taken := slices.ContainsFunc(own, func(b ui.Binding) bool { return slices.Contains(b.Keys, global.Keys[0]) })
		return taken || whyUnavailable(s, global.Intent) != ""
	})
}

// findBinding returns the binding of a key, preferring the screen's own.
func findBinding(key string, own []ui.Binding) (ui.Binding, bool) {
	for _, b := range slices.Concat(own, globalKeys) {
		if slices.Contains(b.Keys, key) {
			return b, true
		}
	}
	return ui.Binding{}, false
}

// keyName returns the everyday name of a key.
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
