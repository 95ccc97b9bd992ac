package tui

import (
	"fmt"
	"strings"

	"kafsck/internal/lazy"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/tui/ui"
)

// overlay is text shown on top of a screen. Any key that does not scroll closes it.
type overlay struct {
	title string
	lines []string // not escaped
	ui.Scroller
	copyText string // what y copies
	// placeCommand is what t copies, unless it is empty.
	placeCommand string
	// isHelp means that unindented lines are headings, and that q only closes it, as in less.
	isHelp bool
	// brief marks the short help, in which ? opens the full one.
	brief bool
	// wrapped means that the lines were laid out for the full width of the terminal.
	wrapped bool
	// retry, if set, runs when a key other than esc closes the overlay.
	retry func()
}

// key scrolls the overlay. It returns false if the key is not for scrolling.
func (o *overlay) key(key string) bool {
	b, _ := findBinding(key, []ui.Binding{{Keys: []string{" "}, Intent: ui.PageDown}})
	return o.Scroll(b.Intent)
}

// lineHead matches what precedes the text of a command, a labelled step, the second of two columns or an indented line.
var lineHead = lazy.Regexp(`^(?: +\$ |[A-Z][a-z]{2,4}: +| +\S.*  | *)`)

// wrapLine wraps a line, keeping its text aligned.
func (o *overlay) wrapLine(l string, w int) (out []string) {
	if o.wrapped || ui.Width(l) <= w {
		return ui.Wrap(l, w)
	}
	head := lineHead().FindString(l)
	text := l[len(head):]
	wrap := ui.Wrap
	if head == ui.Prompt {
		wrap = wrapCommand
	}
	if w-ui.Width(head) < 16 { // two columns do not fit
		out = append(out, ui.Cut(strings.TrimRight(head, " "), w))
		head = "      "
	}
	for _, part := range wrap(text, w-ui.Width(head)) {
		out = append(out, head+part)
		head = ui.Fit("", ui.Width(head))
	}
	return out
}

// shellWord matches a word of a command, with the spaces in its quotes.
var shellWord = lazy.Regexp(`(?:'[^']*'|"[^"]*"|\\.|\S)+`)

// wrapCommand breaks a command between its words with a backslash, so that a shell reads the lines as one. Only a word
// that is wider than w is broken without one.
func wrapCommand(command string, w int) (lines []string) {
	line := ""
	for _, word := range shellWord().FindAllString(command, -1) {
		if line != "" && ui.Width(line+word)+len(` \`) > w {
			lines = append(lines, ui.Wrap(line+`\`, w)...)
			line = ""
		}
		line += word + " "
	}
	return append(lines, ui.Wrap(strings.TrimSpace(line), w)...)
}

func (o *overlay) view(w, h int, st *ui.Theme) []string {
	var wrapped []string
	margin := words.If(o.wrapped, "", " ")
	for _, l := range o.lines {
		l = visible.Escape(l)
		head := o.isHelp && !strings.HasPrefix(l, " ")
		for _, part := range o.wrapLine(l, w-2*len(margin)) {
			if head {
				part = st.Header.Render(part)
			}
			wrapped = append(wrapped, part)
		}
	}
	from, to := o.Window(len(wrapped), max(h-1, 1))
	title := visible.Escape(o.title)
	if len(wrapped) > to-from {
		title += st.Dim.Render(fmt.Sprintf("  %d–%d of %d lines, j k scroll", from+1, to, len(wrapped)))
	}
	out := []string{st.Header.Render(title)}
	for _, l := range wrapped[from:to] {
		out = append(out, margin+l)
	}
	return out
}
