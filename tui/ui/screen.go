package ui

import (
	"errors"
	"fmt"
	"io"

	"kafsck/internal/parse"
)

// Screen is one view. Its methods are called from one goroutine, and must not block or read files. Only the tasks that
// they return run on other goroutines.
type Screen interface {
	// Title names the screen in the breadcrumbs. It is raw text, which the root escapes.
	Title() string
	// Command is the kafsck command for this view, complete and quoted.
	Command() string
	// Start returns the first task, or nil. It is called when the screen opens, and again when the user asks to reload
	// it.
	Start() Task
	// Handle handles a navigation intent or the intent of one of Bindings.
	Handle(in Intent, ctl Control) Task
	// View draws the screen in at most h lines of at most w cells. It has no visible side effects.
	View(w, h int, st *Theme) string
	// Bindings are the screen's own keys. Help and dispatch are made from the same list.
	Bindings() []Binding
}

// Optional interfaces of a screen. Table implements most of them for the screens that embed it.
type (
	// Filterable receives the text typed after "/" on every keystroke.
	Filterable interface {
		Filter() string
		SetFilter(text string, ctl Control) error
	}
	// Commander has ":" commands of its own, besides the global ones.
	Commander interface{ Commands() []Command }
	// Placed gives the command that opens the browser at the selected record, or "".
	Placed interface{ PlaceCommand() string }
	// Copier provides the text for the clipboard, or "" if there is nothing to copy.
	Copier interface {
		CopyText(what CopyKind) (string, error)
	}
	// ValueCopier provides the value of the selected record: as it is shown for the clipboard, and as it is stored for a
	// file, with a name for that.
	ValueCopier interface {
		CopyValue() (string, error)
		StoredValue() (content []byte, fileName string, err error)
	}
	// Proportional can go to a percentage of its length, from 1 to 99.
	Proportional interface {
		GoToPercent(percent int64, ctl Control) Task
	}
	// Saver returns a function that writes the current rows in the background; format is "csv" or
	// "json".
	Saver interface {
		Save(format string) (func(w io.Writer) error, error)
	}
	// Sortable can be sorted by the name of a column.
	Sortable interface {
		ColumnNames() []string
		Unsortable() string
		SortByName(name string, ctl Control) error
	}
	// Waiter names what the screen is waiting for, or returns "". While the screen waits, the root shows that text (or
	// the task's error) and forwards no keys, so the screen's other methods can rely on the task's result.
	Waiter interface{ Waiting() string }
	// Receiver receives all results of its tasks, including errors, except for a Callback.
	Receiver interface{ Deliver(v any, ctl Control) Task }
	// TableHider has a table that is not always shown.
	TableHider interface{ TableHidden() bool }
	// Positioned gives the position for the status line ("12 of 345").
	Positioned interface{ Position() string }
	// Partitioned gives the index of the partition that it shows or has selected, or -1.
	Partitioned interface{ Partition() int }
	// Refresher is notified when the shared state changes.
	Refresher interface{ Refresh(ctl Control) Task }
	// Stoppable has a task that Escape stops first, instead of leaving the screen.
	Stoppable interface {
		Running() bool
		Stop(ctl Control)
	}
	// Paned has a second part that can take the focus. LeavePane gives the focus back, and reports whether that is a change.
	Paned interface{ LeavePane() bool }
	// Resumable keeps its position if the user goes back and then opens the same thing again.
	Resumable interface{ StandsFor(opened Screen) bool }
	// Restarter is notified when its tasks are cancelled, and may return a new one.
	Restarter interface{ Restarted() Task }
)

// CopyKind is what is copied.
type CopyKind string

const (
	CopyCell CopyKind = "cell"
	CopyRow  CopyKind = "row"
	CopyPath CopyKind = "path"
	CopyJSON CopyKind = "JSON"
)

// Control is what a screen may ask of the root.
type Control interface {
	// Open opens the screen that a route names, on top of this one.
	Open(r Route)
	// Push is like Open, for a screen that the caller can construct itself.
	Push(s Screen)
	// Run starts a task in addition to the one that the screen returns.
	Run(w Task)
	// Restart cancels the screen's tasks and drops their results.
	Restart()
	// Notify shows a message in the status line until the next key. Warn does the same for a failure.
	Notify(format string, args ...any)
	Warn(format string, args ...any)
	// Explain is like Warn, with sentences that cover the last rows of the screen until the next key.
	Explain(text, detail string)
	// Show lays raw text over the screen until a key is pressed.
	Show(title string, lines []string)
	// Ask lets the user type a line.
	Ask(q Question)
	// Changed notifies the other screens that the shared state has changed.
	Changed()
}

// Question is a prompt for one line of text.
type Question struct {
	Title  string // shown above the prompt; optional
	Prompt string
	Text   string // the suggested answer
	Hint   string
	// History says which earlier answers the up key recalls.
	History History
	// Answer receives the typed text. If it returns an error, the error is shown and the prompt stays open.
	Answer func(text string) error
}

// History is a list of lines that the user has entered.
type History uint8

// The histories. Searches and filters share one.
const (
	NoHistory History = iota
	Commands
	Searches
	Keys
)

// Route names a screen without constructing it. Package state declares the types.
type Route interface{ IsRoute() }

var ErrNothingToCopy = errors.New("there is nothing of that kind to copy here")

// Command is what can be typed after ":".
type Command struct {
	Name string
	Args string // as help shows them, such as "OFFSET"
	Help string
	// Secondary makes an ambiguous abbreviation resolve to the other command.
	Secondary bool
	// Complete gives the possible arguments, at least those that begin with arg; may be nil.
	Complete func(arg string) []string
	// Run executes the command. If it returns an error, the error is shown and the prompt stays open.
	Run func(arg string, ctl Control) error
}

// NumberCommand returns a command whose argument is a number, such as an offset.
func NumberCommand(name, args, help string, run func(n int64, ctl Control) error) Command {
	return Command{Name: name, Args: args, Help: help, Run: func(arg string, ctl Control) error {
		n, err := parse.Number(arg)
		if err != nil {
			return fmt.Errorf("expected a number, as in :%s 100", name)
		}
		return run(n, ctl)
	}}
}
