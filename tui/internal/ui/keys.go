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

// The intents about records. A screen offers them by binding a key.
const (
	// FindKey and SaveRecords are carried out by the root.
	FindKey     Intent = "find-key"
	SaveRecords Intent = "save-records"
	Search      Intent = "search"
)

// Binding is a line of the key table.
type Binding struct {
	Keys   []string // as bubbletea names them
	Intent Intent
	Help   string
	Hint   string // for the status line, where help is too long for it; "": help to its first comma
	// Route, if set, is opened by the root; the screen does not see the key.
	Route Route
}

// KeyHint is a key and its meaning in the status line.
type KeyHint struct{ Key, Text string }
