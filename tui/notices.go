package tui

import (
	"errors"
	"fmt"
	"strings"

	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// headline wraps raw text to at most n lines in the colour of a level.
func (s *theme) headline(l level, raw string, w, n int) []string {
	lines := wrapTo(visible.Escape(raw), w, max(n, 1))
	for i := range lines {
		lines[i] = s.level(l).Render(lines[i])
	}
	return lines
}

// flagged wraps raw text after the letter of a level. It returns nothing for "".
func (s *theme) flagged(l level, raw string, w int) (lines []string) {
	if raw == "" {
		return nil
	}
	for i, part := range wrap(visible.Escape(raw), w-2) {
		lines = append(lines, s.level(l).Render(words.If(i == 0, l.symbol(), " ")+" "+part))
	}
	return lines
}

// labelled wraps raw text beside a label in a column of labelWidth cells.
func (s *theme) labelled(l level, label, raw string, labelWidth, w int) (lines []string) {
	if raw == "" {
		return nil
	}
	for i, part := range wrap(visible.Escape(raw), max(w-labelWidth-1, 10)) {
		lines = append(lines, s.dim.Render(fit(words.If(i == 0, visible.Escape(label), ""), labelWidth))+" "+s.level(l).Render(part))
	}
	return lines
}

// rule returns a horizontal line.
func (s *theme) rule(w int) string { return s.dim.Render(strings.Repeat("─", w)) }

// loading is the view of a screen that has no content yet: text, or the error that prevents it.
func (s *theme) loading(err error, text string, w int) string {
	if err == nil {
		return s.dim.Render(visible.Escape(text) + " …")
	}
	return stack(s.flagged(levelUnread, "not read: "+err.Error(), w), s.dim.Render("R tries again."))
}

// unread returns the line for a failed read, to stand above the content read before it.
func (s *theme) unread(err error, w int) []string {
	if err == nil || errors.Is(err, errStopped) { // the status line shows the latter
		return nil
	}
	return []string{s.level(levelUnread).Render(cutPath("E not read: ", visible.Escape(err.Error()), w))}
}

// unreadPaths lists failed reads in at most three lines.
func (s *theme) unreadPaths(list []logdir.PathError, w int) (lines []string) {
	for i, err := range list {
		if i == 2 && len(list) > 3 {
			return append(lines, s.unread(fmt.Errorf("%d more", len(list)-i), w)...)
		}
		lines = append(lines, s.unread(err, w)...)
	}
	return lines
}

// stack joins lines into a view.
func stack(lines []string, more ...string) string { return strings.Join(append(lines, more...), "\n") }
