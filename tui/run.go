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
	"kafsck/internal/quietterm"
	"kafsck/tui/state"
	"kafsck/tui/ui"
)

// Options say what to browse, and on which terminal.
type Options struct {
	// Open finds and opens the inputs; it is called in the background after the first
	// frame.
	Open func(ctx context.Context) (*state.Source, error)
	// Files, if set, takes the place of Open.
	Files *Files
	// Command returns the quoted command line that runs a verb on the same inputs. The extra words go before the paths.
	Command func(verb string, extra ...string) string
	// Save writes a file that the user named. It never overwrites a file or writes into an input. If Save is nil,
	// nothing can be saved.
	Save func(name string, write func(io.Writer) error) error
	// Export writes records to a new file, under the same rules as Save, and returns its report. If Export is nil,
	// records cannot be saved.
	Export func(ctx context.Context, name string, chosen state.Selection) (report string, err error)
	// Kafka is the release to predict for. Zero means the one that the files indicate, else the
	// newest.
	Kafka broker.Version
	// Theme is dark, light or plain. If it is "", the environment decides.
	Theme string
	// Tour is text to show over the first screen, or nil.
	Tour []string

	In  *os.File
	Out *os.File
}

// Files are inputs that have no log, such as an index or a checkpoint. The browser shows their text.
type Files struct {
	Name string
	// Command is the quoted command line that prints the same text as Print.
	Command string
	Print   func(context.Context, io.Writer) error
}

// Crash is a panic in the browser. The terminal has been restored when it is returned.
type Crash struct {
	Value any
	Stack []byte
}

func (c *Crash) Error() string { return fmt.Sprint(c.Value) }

// ErrClosed says that the terminal went away, or that the context ended.
var ErrClosed = errors.New("the terminal was closed")

// Run shows the browser until the user quits or the context ends. It always restores the terminal. If the inputs cannot
// be opened, it returns the error from Options.Open.
func Run(ctx context.Context, opt Options) error {
	quietterm.Restore()
	st := ui.DefaultTheme(quietterm.Term())
	if s, ok := ui.ThemeNamed(opt.Theme); ok {
		st = s
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	a := newApp(ctx, &opt, st)
	a.multiplexer = multiplexerOf(os.Getenv, quietterm.Term())
	if w, h, err := term.GetSize(int(opt.Out.Fd())); err == nil {
		a.w, a.h = w, h // so that the first frame fills the screen
	}
	p := tea.NewProgram(a, tea.WithContext(ctx), tea.WithAltScreen(), tea.WithInput(&hangupReader{opt.In}), tea.WithOutput(opt.Out), tea.WithFPS(120), tea.WithoutSignalHandler())
	a.send = p.Send
	defer spareThreads()()
	_, err := p.Run()
	cancel()
	a.waitForTasks()
	if a.crashed != nil {
		return (*Crash)(a.crashed)
	}
	switch {
	case err == nil:
		return a.session.Err
	case errors.Is(err, errHungUp), errors.Is(err, syscall.EIO), errors.Is(err, tea.ErrProgramKilled) && ctx.Err() != nil:
		return ErrClosed
	}
	return fmt.Errorf("the terminal: %w", err)
}

// spareThreads lets more goroutines run at once than there are cores, and returns a function that undoes this. Analysis
// keeps every core busy for seconds, so a key press would wait two or three times, for up to 10 ms each, until the Go
// scheduler preempts the analysis. With spare threads the operating system shares out the cores instead, and it favours
// threads that have slept.
func spareThreads() func() {
	before := runtime.GOMAXPROCS(0)
	runtime.GOMAXPROCS(before + 2)
	return func() { runtime.GOMAXPROCS(before) }
}

// waitForTasks closes the inputs once the cancelled tasks have ended. If a task hangs in a read, the inputs stay open,
// but the process exits soon anyway.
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

// hangupReader reads from the terminal. bubbletea treats the end of its input as silence, and would wait forever on a
// terminal that is gone.
type hangupReader struct{ *os.File }

func (f *hangupReader) Read(p []byte) (int, error) {
	n, err := f.File.Read(p)
	if errors.Is(err, io.EOF) || n == 0 && err == nil && len(p) > 0 {
		return n, errHungUp
	}
	return n, err
}
