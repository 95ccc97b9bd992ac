package tui

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"strings"

	tea "github.com/charmbracelet/bubbletea"
	"github.com/charmbracelet/x/ansi"

	"kafsck/internal/words"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// maxCopy limits the size of copied text. Terminals reject more (xterm and hterm stop at 100,000 characters of base64),
// and a half-copied row is worse than none.
const maxCopy = 74_000

// copyFrom copies part of a screen to the clipboard.
func (a *app) copyFrom(e *entry, kind ui.CopyKind) {
	c, ok := e.screen.(ui.Copier)
	if !ok {
		a.inform("this view has nothing to copy")
		return
	}
	text, err := c.CopyText(kind)
	if err != nil {
		a.warn(err.Error())
		return
	}
	a.setClipboard(text, string(kind))
}

// copyValue copies the value of the selected record to the clipboard.
func (a *app) copyValue(e *entry) {
	c, ok := e.screen.(ui.ValueCopier)
	if !ok {
		a.inform("y v copies a value in a list of records; y c copies this cell")
		return
	}
	text, err := c.CopyValue()
	if err != nil {
		a.warn(err.Error())
		return
	}
	if len(text) > maxCopy {
		a.saveValue(e, "The value is too large for the clipboard. ")
		return
	}
	a.setClipboard(text, "value")
	if text != "" && a.multiplexer != nil {
		a.notice.detail += " Press y w to save the value as a file, or use kafsck dump --format value."
	}
}

// saveValue asks for a name, and saves the value of the selected record as it is stored. why precedes the question.
func (a *app) saveValue(e *entry, why string) {
	c, ok := e.screen.(ui.ValueCopier)
	if !ok || a.opt.Save == nil {
		a.inform(why + "y w saves a value in a list of records")
		return
	}
	content, suggested, err := c.StoredValue()
	if err != nil {
		a.warn(err.Error())
		return
	}
	size := words.ExactBytes(len(content))
	e.Ask(ui.Question{
		Title:  why + "Save it as stored (" + size + ")" + words.If(why == "", ", to a new file.", "."),
		Prompt: "save the value as: ", Text: suggested, Hint: "enter saves, esc cancels",
		Answer: func(name string) error {
			if name = strings.TrimSpace(name); name == "" {
				return errors.New("type the name of a new file")
			}
			a.saveInBackground(e, name, func(w io.Writer) error {
				_, err := w.Write(content)
				return err
			})
			return nil
		},
	})
}

// multiplexer is a program between the browser and the terminal, which may keep text from the clipboard.
type multiplexer struct{ name, limit string }

// multiplexerOf returns nil if the environment shows none. Through ssh, only the type of the terminal does.
func multiplexerOf(getenv func(string) string, term string) *multiplexer {
	const tmuxLimit = "tmux passes it on to the clipboard only with set-clipboard on."
	const screenLimit = "GNU screen does not pass it on to the clipboard."
	switch {
	case getenv("TMUX") != "" || strings.HasPrefix(term, "tmux"):
		return &multiplexer{"tmux", tmuxLimit}
	case getenv("STY") != "":
		return &multiplexer{"screen", screenLimit}
	case strings.HasPrefix(term, "screen"):
		return &multiplexer{"tmux or screen", tmuxLimit + " " + screenLimit}
	}
	return nil
}

// setClipboard sends text to the terminal's clipboard (OSC 52). There is no way to know whether the terminal accepts
// it.
func (a *app) setClipboard(text, what string) {
	if text == "" {
		a.warn(ui.ErrNothingToCopy.Error())
		return
	}
	if len(text) > maxCopy {
		_, hasRecords := a.top().screen.(ui.ValueCopier)
		remedy := words.If(hasRecords, "mark the records, and w saves them", "press w to save it")
		a.warn(fmt.Sprintf("%s is too much for the clipboard; %s", ui.HumanBytes(int64(len(text))), remedy))
		return
	}
	a.inform(fmt.Sprintf("%s sent to the terminal's clipboard (%s)", what, words.ExactBytes(len(text))))
	if m := a.multiplexer; m != nil {
		a.top().Explain(fmt.Sprintf("%s sent to %s, which may have dropped it", what, m.name), m.limit)
	}
	out := a.opt.Out
	if out == nil {
		return
	}
	a.pending = append(a.pending, func() tea.Msg {
		// Use a single write, so that the sequence cannot land in the middle of a frame. The text is base64.
		_, _ = io.WriteString(out, ansi.SetSystemClipboard(text))
		return nil
	})
}

// openSave asks for a name and saves the table. Options.Save ensures that no file is overwritten and that nothing is
// written into an input.
func (a *app) openSave(e *entry) {
	s, ok := e.screen.(ui.Saver)
	if !ok || a.opt.Save == nil {
		a.inform("this view has no table to save")
		return
	}
	e.Ask(ui.Question{Prompt: "save the table as (.csv or .json): ", Answer: func(name string) error {
		format := tableFormat(name)
		switch {
		case name == "":
			e.Notify("nothing was saved")
			return nil
		case format == "":
			e.Warn("nothing was saved: %v", errTableFormat)
			return nil
		}
		write, err := s.Save(format)
		if err != nil {
			e.Warn("nothing was saved: %v", err)
			return nil
		}
		a.saveInBackground(e, name, write)
		return nil
	}})
}

func (a *app) saveInBackground(e *entry, name string, write func(io.Writer) error) {
	a.runInBackground(e.ctx, func(context.Context) any {
		if err := a.opt.Save(name, write); err != nil {
			return notice{level: narrate.LevelWarning, text: "nothing was saved: " + err.Error()}
		}
		return notice{level: narrate.LevelOK, text: "saved " + name}
	})
}

var errTableFormat = errors.New("the name must end with .csv or .json")

// tableFormat returns the format that a file name asks for, or "".
func tableFormat(name string) string {
	switch path.Ext(name) {
	case ".csv":
		return "csv"
	case ".json", ".jsonl":
		return "json"
	}
	return ""
}
