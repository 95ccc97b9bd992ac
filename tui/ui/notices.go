package ui

import (
	"errors"
	"fmt"
	"strings"

	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/verdict/narrate"
)

// Headline wraps raw text to at most n lines in the colour of a level.
func (s *Theme) Headline(l narrate.Level, raw string, w, n int) []string {
	lines := WrapTo(visible.Escape(raw), w, max(n, 1))
	for i := range lines {
		lines[i] = s.Level(l).Render(lines[i])
	}
	return lines
}

// Flagged wraps raw text after the letter of a level. It returns nothing for "".
func (s *Theme) Flagged(l narrate.Level, raw string, w int) (lines []string) {
	if raw == "" {
		return nil
	}
	for i, part := range Wrap(visible.Escape(raw), w-2) {
		lines = append(lines, s.Level(l).Render(words.If(i == 0, l.Symbol(), " ")+" "+part))
	}
	return lines
}

// Rule returns a horizontal line.
func (s *Theme) Rule(w int) string { return s.Dim.Render(strings.Repeat("─", w)) }

// TitledRule returns a horizontal line with a raw title at its left and a hint at its right.
func (s *Theme) TitledRule(title, hint string, focused bool, w int) string {
	hint = words.If(hint == "", "", " "+hint+" ──")
	title = Cut("── "+visible.Escape(title)+" ", w-Width(hint))
	look := s.Dim
	if focused {
		look = s.Header
	}
	return look.Render(Cut(title+strings.Repeat("─", max(w-Width(title+hint), 0))+hint, w))
}

// Beside joins two panes of h lines with a vertical line, which takes three cells.
func (s *Theme) Beside(left, right []string, leftWidth, h int) []string {
	lines := Box(left, leftWidth, h)
	for i := range lines {
		if lines[i] += s.Dim.Render(" │ "); i < len(right) {
			lines[i] += right[i]
		}
	}
	return lines
}

// Loading is the view of a screen that has no content yet: text, or the error that prevents it.
func (s *Theme) Loading(err error, text string, w int) string {
	if err == nil {
		return s.Dim.Render(visible.Escape(text) + " …")
	}
	return Stack(s.Flagged(narrate.LevelUnread, "not read: "+err.Error(), w), s.Dim.Render("Press R to try again."))
}

// Unread returns the line for a failed read, to stand above the content read before it.
func (s *Theme) Unread(err error, w int) []string {
	if err == nil || errors.Is(err, ErrStopped) { // the status line shows ErrStopped
		return nil
	}
	return []string{s.Level(narrate.LevelUnread).Render(CutPath("E not read: ", visible.Escape(err.Error()), w))}
}

// UnreadPaths lists failed reads in at most three lines.
func (s *Theme) UnreadPaths(list []logdir.PathError, w int) (lines []string) {
	for i, err := range list {
		if i == 2 && len(list) > 3 {
			return append(lines, s.Unread(fmt.Errorf("%d more", len(list)-i), w)...)
		}
		lines = append(lines, s.Unread(err, w)...)
	}
	return lines
}

// Prompt begins a line for Control.Show that is a shell command.
const Prompt = "   $ "

// Stack joins lines into a view.
func Stack(lines []string, more ...string) string { return strings.Join(append(lines, more...), "\n") }

// Paragraphs lays out statements for Control.Show, with an empty line after each.
func Paragraphs(statements narrate.Lines) (lines []string) {
	for _, l := range statements {
		lines = append(lines, words.If(l.Label == "", "", l.Label+": ")+l.Text, "")
	}
	return lines
}
