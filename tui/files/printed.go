package files

import (
	"context"
	"errors"
	"io"
	"strings"

	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// Printed shows the text of a command line by line. It is for files that have no partition around them.
type Printed struct {
	*ui.List
	name, command string
	print         func(context.Context, io.Writer) error
}

// NewPrinted returns the screen for the text that print writes.
func NewPrinted(name, command string, print func(context.Context, io.Writer) error) *Printed {
	return &Printed{ui.NewList(0), name, command, print}
}

func (s *Printed) Title() string          { return s.name }
func (s *Printed) Command() string        { return s.command }
func (s *Printed) Bindings() []ui.Binding { return nil }

func (s *Printed) Start() ui.Task {
	s.Wait("Reading")
	return ui.Then(s.read, s.Show)
}

func (s *Printed) read(ctx context.Context) (c ui.Content, err error) {
	var text limitedText
	err = s.print(ctx, &text)
	switch {
	case ctx.Err() != nil:
		return c, ctx.Err()
	case errors.Is(err, errTextTooLong):
		c.Notes.At(narrate.LevelWarning, "", "Only the first "+ui.HumanBytes(maxText)+" of the text are shown. Press x for the command that prints all.")
	case err != nil:
		return c, err
	}
	lines := strings.Split(strings.TrimSuffix(text.kept.String(), "\n"), "\n")
	line := func(i int) string { return lines[i] }
	column := ui.TextColumn("content", 200, line).Growing()
	column.FullText = line
	c.Rows = &ui.Rows{Count: len(lines), Columns: []ui.Column{column}}
	return c, nil
}

var errTextTooLong = errors.New("the text is too long")

// limitedText takes at most maxText bytes.
type limitedText struct{ kept strings.Builder }

func (t *limitedText) Write(p []byte) (int, error) {
	if t.kept.Len()+len(p) > maxText {
		return 0, errTextTooLong
	}
	return t.kept.Write(p)
}
