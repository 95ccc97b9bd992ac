package tui

import (
	"context"
	"fmt"
	"strings"

	"kafsck/internal/visible"
)

// entry is an open screen. It is also the control that the screen is handed.
type entry struct {
	app    *app
	gen    int // results of tasks from earlier generations are dropped
	screen screen
	ctx    context.Context
	cancel context.CancelFunc
	failed string // the last failed read
}

func (e *entry) open(r route)  { e.push(resolve(e.app.session, r)) }
func (e *entry) push(s screen) { e.app.push(s) }
func (e *entry) run(w task)    { e.app.launch(e, w) }
func (e *entry) notify(format string, args ...any) {
	e.app.notify(levelOK, fmt.Sprintf(format, args...))
}

func (e *entry) warn(format string, args ...any) {
	e.app.notify(levelWarning, fmt.Sprintf(format, args...))
}

func (e *entry) show(title string, lines []string) {
	e.app.overlay = &overlay{title: title, lines: lines, copyText: visible.Escape(strings.Join(lines, "\n"))}
}

func (e *entry) changed() {
	if top := e.app.top(); top != e {
		e.app.refresh(top)
	}
}

func (e *entry) restart() {
	e.gen++
	e.failed = ""
	e.app.cancelJobs(e)
	if r, ok := e.screen.(restarter); ok {
		e.run(r.restarted())
	}
}
