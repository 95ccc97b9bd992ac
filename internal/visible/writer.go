package visible

import (
	"bytes"
	"io"
)

// Writer escapes control and invisible characters, so that record contents cannot control a terminal.
type Writer struct {
	Out     io.Writer
	line    []byte // the start of a line whose end has not been written yet
	Escaped bool   // at least one character was escaped
}

// maxTerminalLine bounds what is kept of a line, in bytes.
const maxTerminalLine = 64 << 10

func (t *Writer) Write(p []byte) (int, error) {
	n := len(p)
	for len(p) > 0 {
		end := bytes.IndexByte(p, '\n')
		if end < 0 {
			t.line = append(t.line, p...)
			if len(t.line) < maxTerminalLine {
				return n, nil
			}
			whole := WholeRunes(t.line)
			rest := bytes.Clone(t.line[len(whole):])
			err := t.show(whole, "")
			t.line = append(t.line[:0], rest...)
			return n, err
		}
		t.line = append(t.line, p[:end]...)
		p = p[end+1:]
		err := t.show(t.line, "\n")
		t.line = t.line[:0]
		if err != nil {
			return n - len(p), err
		}
	}
	return n, nil
}

func (t *Writer) show(line []byte, end string) error {
	text := Escape(string(line))
	t.Escaped = t.Escaped || len(text) != len(line) // escaping always makes the text longer
	_, err := io.WriteString(t.Out, text+end)
	return err
}

// Flush writes the last line if it has no newline.
func (t *Writer) Flush() error {
	err := t.show(t.line, "")
	t.line = nil
	return err
}
