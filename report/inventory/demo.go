package inventory

import (
	"bytes"
	"fmt"
	"io"
	"strings"

	"kafsck/internal/words"
	"kafsck/report/page"
)

// Demo prints the recorded incident: a story, then commands with their real output.
type Demo struct{ b bytes.Buffer }

// Story prints prose that is already wrapped.
func (d *Demo) Story(text string) {
	if d.b.Len() > 0 {
		d.b.WriteByte('\n')
	}
	d.b.WriteString(strings.Trim(text, "\n") + "\n")
}

// Command prints an explanation as a shell comment, then the command and its output.
func (d *Demo) Command(says, command string, output []byte) {
	b := &d.b
	b.WriteString("\n")
	for _, line := range page.Wrap("# ", says) {
		b.WriteString("# " + strings.TrimLeft(line, "# ") + "\n")
	}
	b.WriteString("$ " + command + "\n")
	b.Write(bytes.Trim(output, "\n"))
	b.WriteByte('\n')
}

// Lesson ends the story. acknowledged is the number of acknowledged records, and gone is how many of them the leader
// lacks.
func (d *Demo) Lesson(acknowledged, gone int64, extract string) {
	d.Story(fmt.Sprintf(`
Of %s that were acknowledged to producers, %s are not in the leader's log. Starting broker 1
would have deleted their last copy. To try these commands yourself, first write the directories to disk:
$ %s`, words.Records(acknowledged), words.Comma(gone), extract))
}

// Print writes everything.
func (d *Demo) Print(w io.Writer) error {
	_, err := w.Write(d.b.Bytes())
	return err
}
