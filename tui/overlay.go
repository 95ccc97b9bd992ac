package tui

import (
	"strings"

	"kafsck/internal/visible"
)

// overlay is text laid over a screen; any key that does not scroll closes it.
type overlay struct {
	title string
	lines []string // raw
	scroller
	copyText string // what y copies
	// headed: lines that are not indented are heads.
	headed bool
}

// key scrolls; false: the key means something else.
func (o *overlay) key(key string) bool {
	b, _ := findBinding(key, []binding{{keys: []string{" "}, intent: pageDown}})
	return o.scroll(b.intent)
}

// wrapLine is wrap; what is behind a gap, such as what a key does, stays in its column.
func (o *overlay) wrapLine(l string, w int) []string {
	text := strings.TrimLeft(l, " ")
	i := strings.LastIndex(text, "  ")
	if !o.headed || len(text) == len(l) || i < 0 || width(l) <= w {
		return wrap(l, w)
	}
	at := len(l) - len(text) + i + len("  ")
	indent := width(l[:at])
	if w-indent < 16 { // two columns do not fit
		indent, at = 6, len(strings.TrimRight(l[:at], " "))
	}
	var out []string
	for k, part := range wrap(strings.TrimLeft(l[at:], " "), w-indent) {
		head := strings.Repeat(" ", indent)
		if k == 0 && width(l[:at]) == indent {
			head = l[:at]
		} else if k == 0 {
			out = append(out, cut(l[:at], w))
		}
		out = append(out, head+part)
	}
	return out
}

func (o *overlay) view(w, h int, st *theme) []string {
	var wrapped []string
	for _, l := range o.lines {
		l = visible.Escape(l)
		head := o.headed && !strings.HasPrefix(l, " ")
		for _, part := range o.wrapLine(l, w-2) {
			if head {
				part = st.header.Render(part)
			}
			wrapped = append(wrapped, part)
		}
	}
	from, to := o.window(len(wrapped), max(h-1, 1))
	title := visible.Escape(o.title)
	if len(wrapped) > to-from {
		title += st.dim.Render("  " + itoa(from+1) + "–" + itoa(to) + " of " + itoa(len(wrapped)) + " lines, j k scroll")
	}
	out := []string{st.header.Render(title)}
	for _, l := range wrapped[from:to] {
		out = append(out, " "+l)
	}
	return out
}
