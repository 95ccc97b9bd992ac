package tui

import (
	"fmt"
	"strings"

	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/tui/internal/ui"
)

// overlay is text shown on top of a screen. Any key that does not scroll closes it.
type overlay struct {
	title string
	lines []string // not escaped
	ui.Scroller
	copyText string // what y copies
	// headed means that unindented lines are headings.
	headed bool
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

// wrapLine wraps a line, keeping the second of two columns aligned.
func (o *overlay) wrapLine(l string, w int) []string {
	text := strings.TrimLeft(l, " ")
	i := strings.LastIndex(text, "  ")
	if o.wrapped || len(text) == len(l) || i < 0 || ui.Width(l) <= w {
		return ui.Wrap(l, w)
	}
	at := len(l) - len(text) + i + len("  ")
	indent := ui.Width(l[:at])
	if w-indent < 16 { // two columns do not fit
		indent, at = 6, len(strings.TrimRight(l[:at], " "))
	}
	var out []string
	for k, part := range ui.Wrap(strings.TrimLeft(l[at:], " "), w-indent) {
		head := strings.Repeat(" ", indent)
		if k == 0 && ui.Width(l[:at]) == indent {
			head = l[:at]
		} else if k == 0 {
			out = append(out, ui.Cut(l[:at], w))
		}
		out = append(out, head+part)
	}
	return out
}

func (o *overlay) view(w, h int, st *ui.Theme) []string {
	var wrapped []string
	margin := words.If(o.wrapped, "", " ")
	for _, l := range o.lines {
		l = visible.Escape(l)
		head := o.headed && !strings.HasPrefix(l, " ")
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
