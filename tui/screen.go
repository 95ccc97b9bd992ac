package tui

import (
	"errors"
	"io"
)

// screen is one view. All methods but those of the works that it returns are called
// from one goroutine; none may block or read a file.
type screen interface {
	// title names the screen in the breadcrumbs; raw text, the root escapes it.
	title() string
	// command is the kafsck command for this view, complete and quoted.
	command() string
	// start returns the first work, nil if there is none. Called once, when it opens, and
	// again when the user asks for it to be read again.
	start() task
	// handle takes an intent: a navigation key or one of bindings().
	handle(in intent, ctl control) task
	// deliver takes the result of a work, an error like any other.
	deliver(v any, ctl control) task
	// view draws the screen in at most h lines of at most w cells. It changes nothing that
	// can be seen.
	view(w, h int, st *theme) string
	// bindings are the screen's own keys. Help and dispatch are made from the same list.
	bindings() []binding
}

// What a screen may also be. table has most of it, for screens that embed one.
type (
	// filterable takes what is typed after "/", at every key.
	filterable interface {
		filter() string
		setFilter(text string, ctl control) (task, error)
	}
	// commander has ":" commands of its own, besides the global ones.
	commander interface{ commands() []command }
	// copier gives the text for the clipboard; "" where there is nothing.
	copier interface {
		copyText(what copyKind) (string, error)
	}
	// saver returns a function that writes the table, which runs in the background on what
	// there is now; format is "csv" or "json".
	saver interface {
		save(format string) (func(w io.Writer) error, error)
	}
	// sortable can be sorted by the name of a column.
	sortable interface {
		columnNames() []string
		unsortable() string
		sortByName(name string, ctl control) (task, error)
	}
	// hinter gives the keys that the status line shows first.
	hinter interface{ hints() []keyHint }
	// tableHider has a table that is not always shown.
	tableHider interface{ tableHidden() bool }
	// positioned says where one is, at the right of the status line ("12 of 345").
	positioned interface{ position() string }
	// partitioned gives the index of the partition that it shows or has selected, or -1.
	partitioned interface{ partition() int }
	// refresher is told that what all screens share has changed.
	refresher interface{ refresh(ctl control) task }
	// restarter is told that all its works were given up, and may return one to go on with.
	restarter interface{ restarted() task }
)

// copyKind is what is copied.
type copyKind string

const (
	copyCell copyKind = "cell"
	copyRow  copyKind = "row"
	copyPath copyKind = "path"
	copyJSON copyKind = "JSON"
)

// control is what a screen may ask of the root.
type control interface {
	// open opens the screen that a route names, on top of this one.
	open(r route)
	// push is open for a screen that the caller can construct itself.
	push(s screen)
	// run starts a task in addition to the one that the screen returns.
	run(w task)
	// restart cancels the screen's tasks and drops their results.
	restart()
	// notify shows a message in the status line until the next key; warn shows a failure.
	notify(format string, args ...any)
	warn(format string, args ...any)
	// show lays raw text over the screen until a key is pressed.
	show(title string, lines []string)
	// changed notifies the other screens that the shared state has changed.
	changed()
}

// route names a screen without constructing it. Package state declares the types.
type route interface{ isRoute() }

var errNothingToCopy = errors.New("there is nothing of that kind to copy here")

// command is what can be typed after ":".
type command struct {
	name string
	args string // as help shows them, such as "OFFSET"
	help string
	// complete gives the possible arguments that begin with arg; may be nil.
	complete func(arg string) []string
	// run does it; an error is shown and the line stays open.
	run func(arg string, ctl control) (task, error)
}
