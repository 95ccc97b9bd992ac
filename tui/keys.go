package tui

// intent is what a key means. Screens know intents, never keys.
type intent string

// The intents that every screen may get.
const (
	up       intent = "up"
	down     intent = "down"
	left     intent = "left"
	right    intent = "right"
	pageUp   intent = "page-up"
	pageDown intent = "page-down"
	halfUp   intent = "half-up"
	halfDown intent = "half-down"
	top      intent = "top"
	bottom   intent = "bottom"
	open     intent = "open"
	nextPane intent = "next-pane"
	prevPane intent = "previous-pane"
	next     intent = "next"
	previous intent = "previous"
	sortBy   intent = "sort"
	faults   intent = "faults"
	mark     intent = "mark"
	nextMark intent = "next-mark"
)

// binding is a line of the key table.
type binding struct {
	keys   []string // as bubbletea names them
	intent intent
	help   string
	hint   string // for the status line, where help is too long for it; "": help to its first comma
	// route, if set, is opened by the root; the screen does not see the key.
	route route
}

// keyHint is a key and its meaning in the status line.
type keyHint struct{ key, text string }
