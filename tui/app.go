package tui

import (
	"context"
	"sync/atomic"
	"time"

	tea "github.com/charmbracelet/bubbletea"

	"kafsck/internal/words"
	"kafsck/tui/files"
	"kafsck/tui/overview"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// app is the root model. It owns size, focus and routing, and knows nothing about the content of the screens.
type app struct {
	ctx     context.Context
	opt     *Options
	session *state.Session
	styles  *ui.Theme
	w, h    int
	// multiplexer is nil unless the browser runs in tmux or screen.
	multiplexer *multiplexer

	stack []*entry // open screens; the user has gone back from those above index at
	at    int

	jobs    []*job
	ticking bool
	pending []tea.Cmd    // collected while a message is handled
	running atomic.Int32 // number of tasks whose goroutines are running

	line    *line    // the line being typed
	overlay *overlay // shown on top of the screen
	copying bool     // y was pressed and the next letter is awaited
	notice  notice
	history [ui.Keys + 1][]string // the lines entered so far

	crashed  *ui.Crash
	quitting bool
	now      func() time.Time
	send     func(tea.Msg) // sends a message to the program from outside its event loop; nil in tests
}

// notice is the message in the status line.
type notice struct {
	level  narrate.Level
	text   string // not escaped
	detail string // shown above the status line
}

// tick redraws progress while something runs.
type tick struct{}

const tickEvery = 150 * time.Millisecond

func newApp(ctx context.Context, opt *Options, st *ui.Theme) *app {
	return &app{ctx: ctx, opt: opt, styles: st, session: state.NewSession(opt.Open, opt.Command, opt.Kafka), now: time.Now}

}

// Init opens the first screen. Nothing is read before the first frame: tasks begin
// with the event loop.
func (a *app) Init() tea.Cmd {
	if f := a.opt.Files; f != nil {
		a.Push(files.NewPrinted(f.Name, f.Command, f.Print))
	} else {
		a.Push(overview.NewTopics(a.session))
	}
	if a.opt.Tour != nil {
		a.overlay = &overlay{title: "Tour", lines: a.opt.Tour}
	}
	return a.takePending()
}

// Update handles a message. A panic ends the program with the terminal restored.
func (a *app) Update(msg tea.Msg) (_ tea.Model, cmd tea.Cmd) {
	defer func() {
		if v := recover(); v != nil {
			a.crash(crashOf(v))
			cmd = tea.Quit
		}
	}()
	switch msg := msg.(type) {
	case tea.WindowSizeMsg:
		a.w, a.h = msg.Width, msg.Height
	case tea.KeyMsg:
		a.keys(msg)
	case taskResult:
		a.deliver(msg)
	case tick:
		a.ticking = false
	case notice:
		a.notice = msg
	case ui.Crash:
		a.crash(msg)
	}
	return a, a.takePending()
}

// takePending returns the collected commands for bubbletea to run.
func (a *app) takePending() tea.Cmd {
	if a.quitting {
		a.pending = nil
		return tea.Quit
	}
	if len(a.jobs) > 0 && !a.ticking {
		a.ticking = true
		a.pending = append(a.pending, tea.Tick(tickEvery, func(time.Time) tea.Msg { return tick{} }))
	}
	list := a.pending
	a.pending = nil
	return tea.Batch(list...)
}

func (a *app) crash(c ui.Crash) {
	if a.crashed == nil {
		a.crashed = &c
	}
	a.quit()
}

// quit cancels all running tasks and ends the program.
func (a *app) quit() {
	a.quitting = true
	for _, e := range a.stack {
		e.cancel()
	}
}

func (a *app) top() *entry { return a.stack[a.at] }

// Push opens s on top, and closes the screens that the user had gone back from. If the first of those stands for s,
// the user returns to it instead.
func (a *app) Push(s ui.Screen) {
	if next := a.at + 1; next < len(a.stack) {
		if left, ok := a.stack[next].screen.(ui.Resumable); ok && left.StandsFor(s) {
			a.move(1)
			return
		}
	}
	if len(a.stack) > 0 {
		a.closeFrom(a.at + 1)
	}
	ctx, cancel := context.WithCancel(a.ctx)
	e := &entry{app: a, screen: s, ctx: ctx, cancel: cancel}
	a.stack = append(a.stack, e)
	a.at = len(a.stack) - 1
	a.notice, a.overlay = notice{}, nil
	a.launch(e, s.Start())
	a.refresh(e)
}

// closeFrom closes the screens from i upwards.
func (a *app) closeFrom(i int) {
	for _, e := range a.stack[i:] {
		e.cancel()
		a.cancelJobs(e)
	}
	a.stack = a.stack[:i]
}

// move goes back (-1) or forward (1).
func (a *app) move(by int) {
	if i := a.at + by; i >= 0 && i < len(a.stack) {
		a.at = i
		a.notice = notice{}
		a.refresh(a.top())
		return
	}
	a.inform(words.If(by < 0, "this is the first screen; q quits", "there is nothing to go forward to"))
}

func (a *app) refresh(e *entry) {
	if r, ok := e.screen.(ui.Refresher); ok {
		a.launch(e, r.Refresh(e))
	}
}

func (a *app) inform(text string) { a.notice = notice{level: narrate.LevelOK, text: text} }
func (a *app) warn(text string)   { a.notice = notice{level: narrate.LevelWarning, text: text} }

// dispatch handles the root's own intents and passes the others to the screen.
func (a *app) dispatch(b ui.Binding) {
	e := a.top()
	if b.Route != nil && a.session.Source == nil {
		a.warn(state.ErrNotOpen.Error())
		return
	}
	if b.Route != nil {
		e.Open(b.Route)
		return
	}
	switch b.Intent {
	case goBack:
		a.move(-1)
	case goForward:
		a.move(1)
	case openHelp:
		a.openHelp()
	case openFilter:
		a.openFilter(e)
	case openCommand, typeOffset:
		a.line = newLine(lineCommand, ":", "")
		a.line.complete = a.completeCommand
		a.offerHistory(ui.Commands)
	case showCommand:
		a.showCommand(e)
	case openCopy:
		a.copying = true
		a.inform("copy what? v value, c cell, r row, p path, j JSON; w saves the value")
	case openSave:
		a.openSave(e)
	case ui.FindKey:
		a.askKey(e)
	case ui.SaveRecords:
		if err := a.export("", e); err != nil {
			a.warn(err.Error())
		}
	case reload:
		e.reload()
	case state.VerdictBinding.Intent:
		e.Show("Verdict", append(a.session.Details(), "", "For the reasons, run:", ui.Prompt+a.session.Command("")))
	case openCase:
		a.toCase()
	case openFindings:
		e.Open(state.ScreenRoute{Screen: state.ToFindings, Partition: -1})
	case stopTasks:
		if !a.stopJobs() {
			a.quit()
		} else {
			a.inform("stopping")
		}
	case suspend:
		a.pending = append(a.pending, suspendCommand())
	case quit:
		a.quit()
	default:
		e.handle(b)
	}
}
