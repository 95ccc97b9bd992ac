package ui

// Intent is what a key means. Screens know intents, never keys.
type Intent string

// The intents that every screen may get.
const (
	Up       Intent = "up"
	Down     Intent = "down"
	Left     Intent = "left"
	Right    Intent = "right"
	PageUp   Intent = "page-up"
	PageDown Intent = "page-down"
	HalfUp   Intent = "half-up"
	HalfDown Intent = "half-down"
	Top      Intent = "top"
	Bottom   Intent = "bottom"
	Open     Intent = "open"
	NextPane Intent = "next-pane"
	PrevPane Intent = "previous-pane"
	Next     Intent = "next"
	Previous Intent = "previous"
	SortBy   Intent = "sort"
	Faults   Intent = "faults"
	Mark     Intent = "mark"
	NextMark Intent = "next-mark"
)

// The intents about records, which the root carries out. A screen offers them by binding a key.
const (
	FindKey     Intent = "find-key"
	SaveRecords Intent = "save-records"
)

// Binding is a line of the key table.
type Binding struct {
	Keys   []string // as bubbletea names them
	Intent Intent
	Help   string
	Hint   string // a short form of Help for the status line; "" uses Help up to its first comma
	// Do, if set, runs in place of the screen's Handle.
	Do func(Control)
	// Route, if set, is opened by the root; the screen does not see the key.
	Route Route
	// IsOpposite marks the second key of a Pair.
	IsOpposite bool
}

// Pair returns two keys that move in opposite directions. The status line names only the first, and the short help both in one entry.
func Pair(forward, back Binding) []Binding {
	back.IsOpposite = true
	return []Binding{forward, back}
}

// WithHint returns the binding with a text for the status line, where a screen shows a key that works everywhere.
func (b Binding) WithHint(hint string) Binding {
	b.Hint = hint
	return b
}

// Key binds a key to a function. hint is for the status line, and help for the list of keys.
func Key(key, hint, help string, do func(Control)) Binding {
	return Binding{Keys: []string{key}, Hint: hint, Help: help, Do: do}
}

// Enter says what the enter key opens on a screen.
func Enter(hint, help string) Binding {
	return Binding{Keys: []string{"enter"}, Intent: Open, Hint: hint, Help: help}
}

// Tab says which part of a screen the tab key leads to.
func Tab(part string) Binding {
	return Binding{Keys: []string{"tab"}, Intent: NextPane, Hint: part, Help: "switch to " + part}
}
