package console

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"kafsck/cli/metrics"
	"kafsck/format/archive"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/logdir"
	"kafsck/report"
	"kafsck/verdict"
)

// App holds the state of one run of kafsck: its streams, the flags that every command has, and the
// exit code so far.
type App struct {
	Stdin  io.Reader
	Stdout io.Writer // the result; buffered, flushed by Main
	Stderr io.Writer // everything else
	// RawOut and RawErr are the unbuffered streams of the process, which may be terminals.
	RawOut, RawErr io.Writer
	status         *statusLine // nil unless RawErr is a terminal

	JSON  bool // --json
	CSV   bool // --csv
	Quiet bool // --quiet: the exit code and errors only
	Bits  int  // the bits of the exit code so far

	// Warnings are the lines of the result that a verb which runs this one must show, even if it leaves out the rest.
	Warnings []string

	JSONBegun bool   // JSON output has begun
	Finished  bool   // see Committed
	Aftermath string // what to report after an interrupt; "" means that the result is incomplete

	Unread []logdir.PathError // inputs that could not be read

	Metrics *metrics.File // nil without --metrics

	Verb       []string        // the command that runs, such as "repair", "plan"
	NeedsDisk  bool            // the command cannot work on archives
	Compares   bool            // the command only compares logs, so it may assume which are copies of each other
	Opener     *archive.Opener // nil until the command runs
	StdinTaken bool
	Version    string // the version of kafsck, for output that records it

	// Sleep waits for some time. It is nil in a run that must not wait.
	Sleep func(context.Context, time.Duration)

	// TakeSteps gets the steps in place of the output, and Watch gets each phase that begins. Both may be nil.
	TakeSteps func(steps.List)
	Watch     func(*Progress)
}

// Nested returns the app of a verb that this one runs. They share only the status line.
func (a *App) Nested(stdout, stderr io.Writer) *App {
	nested := &App{Stdin: strings.NewReader(""), Stdout: stdout, RawOut: stdout, Stderr: stderr, RawErr: stderr, Version: a.Version, Sleep: a.Sleep}
	if !a.Quiet && !a.JSON {
		nested.status = a.status
	}
	return nested
}

// Complain writes a message to stderr, with the program's name before each line. The message should
// begin in lower case and have no full stop. Control characters in it are escaped.
func (a *App) Complain(format string, args ...any) {
	for line := range strings.Lines(fmt.Sprintf(format, args...)) {
		fmt.Fprintf(a.Stderr, "kafsck: %s\n", visible.Escape(strings.TrimRight(line, "\n")))
	}
}

// ComplainAll reports failed reads on stderr.
func (a *App) ComplainAll(list []logdir.PathError) {
	for _, e := range list {
		a.Complain("%s", e)
	}
}

// Output returns where the text of the result goes: Stdout, or nowhere with --quiet.
func (a *App) Output() io.Writer {
	if a.Quiet {
		return io.Discard
	}
	return a.Stdout
}

// Fail adds bits to the exit code.
func (a *App) Fail(bits verdict.Status) { a.Bits |= int(bits) }

// JSONWriter begins JSON output with an object that names the command and the version. The command
// must end that output by calling Summary.
func (a *App) JSONWriter(command string) *report.JSON {
	a.JSONBegun = true
	j := report.NewJSON(a.Stdout, command, a.Version)
	j.TakeSteps = a.TakeSteps
	return j
}

// Committed records that the command's output is in place. It returns a context that ignores signals, so that
// the report is still printed.
func (a *App) Committed(ctx context.Context) context.Context {
	a.Finished = true
	return context.WithoutCancel(ctx)
}

// Values of App.Aftermath.
const (
	NothingWritten = "nothing was written"
	NothingChanged = "nothing was changed"
)
