package tui

import (
	"context"
	"fmt"
	"strings"

	"kafsck/internal/visible"
	"kafsck/tui/ui"
)

// entry is an open screen. It is also the ui.Control that the screen receives.
type entry struct {
	app    *app
	gen    int // results of tasks from earlier generations are dropped
	screen ui.Screen
	ctx    context.Context
	cancel context.CancelFunc
	failed error // the last failed read
}

func (e *entry) Open(r ui.Route)  { e.Push(resolve(e.app.session, r)) }
func (e *entry) Push(s ui.Screen) { e.app.Push(s) }
func (e *entry) Run(w ui.Task)    { e.app.launch(e, w) }
func (e *entry) Notify(format string, args ...any) {
	e.app.inform(fmt.Sprintf(format, args...))
}

func (e *entry) Warn(format string, args ...any) {
	e.app.warn(fmt.Sprintf(format, args...))
}

func (e *entry) Explain(text, detail string) {
	e.app.warn(text)
	e.app.notice.detail = detail
}

func (e *entry) Show(title string, lines []string) {
	e.app.overlay = &overlay{title: title, lines: lines, copyText: visible.Escape(strings.Join(lines, "\n"))}
}

func (e *entry) Ask(q ui.Question) {
	e.app.line = newLine(lineAsk, q.Prompt, q.Text)
	e.app.line.question, e.app.line.suggested = q, q.Text != ""
	e.app.offerHistory(q.History)
}

func (e *entry) Changed() {
	if top := e.app.top(); top != e {
		e.app.refresh(top)
	}
}

func (e *entry) Restart() {
	e.gen++
	e.failed = nil
	e.app.cancelJobs(e)
	if r, ok := e.screen.(ui.Restarter); ok {
		e.Run(r.Restarted())
	}
}

// reload reads the screen's content again.
func (e *entry) reload() {
	e.Restart()
	e.Run(e.screen.Start())
}

// waiting returns what the screen waits for before it can be used, or "".
func (e *entry) waiting() string {
	if s, ok := e.screen.(ui.Waiter); ok {
		return s.Waiting()
	}
	return ""
}

// handle passes a key to the screen.
func (e *entry) handle(b ui.Binding) {
	switch {
	case e.waiting() != "":
	case b.Do != nil:
		b.Do(e)
	default:
		e.Run(e.screen.Handle(b.Intent, e))
	}
}
