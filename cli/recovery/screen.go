package recovery

import (
	"fmt"
	"io"
	"strings"

	"kafsck/cli/console"
	"kafsck/internal/steps"
	"kafsck/report"
)

const (
	// maxRows is the length of a list on the screen, and maxNames that of one in a sentence.
	maxRows  = 8
	maxNames = 4
)

// screen prints single lines on the work, and blocks with an empty line around them. With --json, both go to standard
// error.
type screen struct {
	app  *console.App
	out  io.Writer
	json *report.JSON
	// verdict is the text of the newest verdict, unless it has been shown.
	verdict string
	said    map[string]bool

	hasBegun, afterBlock bool
}

func newScreen(a *console.App) *screen {
	s := &screen{app: a, out: a.Output(), said: map[string]bool{}}
	if a.JSON && !a.Quiet {
		s.out = a.Stderr
	}
	return s
}

// lines returns the writer of --json.
func (s *screen) lines() *report.JSON {
	if s.json == nil {
		s.json = s.app.JSONWriter("recover")
	}
	return s.json
}

func (s *screen) print(lines ...string) {
	if s.afterBlock {
		fmt.Fprintln(s.out)
	}
	s.hasBegun = true
	s.afterBlock = false
	fmt.Fprintln(s.out, strings.Join(lines, "\n"))
	_ = s.app.Flush() // the last flush reports the error again
}

func (s *screen) say(format string, args ...any) {
	s.print(steps.Wrap("", fmt.Sprintf(format, args...))...)
}

// block prints lines that have been escaped.
func (s *screen) block(lines ...string) {
	if text := strings.Trim(strings.Join(lines, "\n"), "\n"); text != "" {
		s.afterBlock = s.hasBegun
		s.print(text)
		s.afterBlock = true
	}
}

func (s *screen) showSteps(list steps.List) {
	if s.app.JSON && !s.app.Quiet {
		s.lines().Steps(list)
		_ = s.app.Flush() // as in print
		return
	}
	s.block(list.Lines(true)...)
}

// showVerdict prints the newest verdict. Most verdicts only yield the next step, and are not shown.
func (s *screen) showVerdict() {
	if s.isNew(s.verdict) {
		s.block(s.verdict)
	}
}

// isNew reports whether a text comes up for the first time.
func (s *screen) isNew(text string) bool {
	isNew := !s.said[text]
	s.said[text] = true
	return isNew
}
