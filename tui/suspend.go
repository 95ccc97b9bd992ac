package tui

import (
	"errors"
	"io"

	tea "github.com/charmbracelet/bubbletea"

	"kafsck/verdict/narrate"
)

var errNoShell = errors.New("there is no shell to return to; q quits")

// suspension stops the process while bubbletea has released the terminal. It takes the place of tea.Suspend, which waits for
// SIGCONT even if the process was never stopped.
type suspension struct{}

func (suspension) SetStdin(io.Reader)  {}
func (suspension) SetStdout(io.Writer) {}
func (suspension) SetStderr(io.Writer) {}
func (suspension) Run() error          { return stopProcess() }

func suspendCommand() tea.Cmd {
	return tea.Exec(suspension{}, func(err error) tea.Msg {
		if err != nil {
			return notice{level: narrate.LevelWarning, text: err.Error()}
		}
		return nil
	})
}
