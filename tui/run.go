package tui

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"syscall"
	"time"

	tea "github.com/charmbracelet/bubbletea"
	"golang.org/x/term"

	"kafsck/broker"
	"kafsck/internal/base/quietterm"
	"kafsck/tui/internal/ui"
)

// Options say what is browsed, and on which terminal.
type Options struct {
	// Open finds and opens the inputs; it is called in the background after the first
	// frame.
	Open func(ctx context.Context) (*Source, error)
	// Command is the command line of a verb over the same inputs, quoted; extra words
	// go before the paths.
	Command func(verb string, extra ...string) string
	// Save writes a file that the user named: never over an existing one, never into an
	// input. nil: nothing can be saved.
	Save func(name string, write func(io.Writer) error) error
	// Export writes records to a new file, under the same rules as Save, and returns its report.
	// nil: records cannot be saved.
	Export func(ctx context.Context, name string, chosen Selection) (report string, err error)
	// Kafka is the release to predict for. Zero means the one that the files indicate, else the
	// newest.
	Kafka broker.Version
	// Theme is dark, light or plain; "" goes by the environment.
	Theme string
	// Tour is text shown over the first screen; nil without.
	Tour []string

	In  *os.File
	Out *os.File
}

// Crash is a panic in the browser. The terminal has been restored when it is returned.
type Crash struct {
	Value any
	Stack []byte
}

func (c *Crash) Error() string { return fmt.Sprint(c.Value) }

// ErrClosed says that the terminal went away, or that the context ended.
var ErrClosed = errors.New("the terminal was closed")

// Run shows the browser until the user quits or the context ends. Whatever happens, the terminal is given
// back as it was. The error is that of Options.Open if the inputs could not be opened.
func Run(ctx context.Context, opt Options) error {
	quietterm.Restore()
	st := ui.DefaultTheme(quietterm.Term())
	if s, ok := ui.ThemeNamed(opt.Theme); ok {
		st = s
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	a := newApp(ctx, &opt, st)
	if w, h, err := term.GetSize(int(opt.Out.Fd())); err == nil {
		a.w, a.h = w, h // the first frame is a whole one
	}
	p := tea.NewProgram(a, tea.WithContext(ctx), tea.WithAltScreen(), tea.WithInput(&hangupReader{opt.In}), tea.WithOutput(opt.Out), tea.WithFPS(120), tea.WithoutSignalHandler())
	a.send = p.Send
	defer spareThreads()()
	_, err := p.Run()
	cancel()
	a.waitForTasks()
	if a.crashed != nil {
		return &Crash{a.crashed.Value, a.crashed.Stack}
	}
	switch {
	case err == nil:
		return a.session.Err
	case errors.Is(err, errHungUp), errors.Is(err, syscall.EIO), errors.Is(err, tea.ErrProgramKilled) && ctx.Err() != nil:
		return ErrClosed
	}
	return fmt.Errorf("the terminal: %w", err)
}

// spareThreads lets more goroutines run at once than there are cores, and returns what
// undoes it. Analysis keeps every core busy for seconds; a key would wait up to 10 ms,
// twice or three times, until the scheduler takes a core away from it. With threads to
// spare the operating system shares the cores, and it favours threads that have slept.
func spareThreads() func() {
	before := runtime.GOMAXPROCS(0)
	runtime.GOMAXPROCS(before + 2)
	return func() { runtime.GOMAXPROCS(before) }
}

// waitForTasks closes the inputs when the tasks, which were cancelled, have ended. One
// that hangs in a read keeps them open; the process ends soon.
func (a *app) waitForTasks() {
	for range 50 {
		if a.running.Load() == 0 {
			a.session.Close()
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
}

var errHungUp = errors.New("end of input")

// hangupReader is the terminal as input. bubbletea takes the end of its input for silence
// and would wait for ever on a terminal that is gone.
type hangupReader struct{ *os.File }

func (f *hangupReader) Read(p []byte) (int, error) {
	n, err := f.File.Read(p)
	if errors.Is(err, io.EOF) || n == 0 && err == nil && len(p) > 0 {
		return n, errHungUp
	}
	return n, err
}
