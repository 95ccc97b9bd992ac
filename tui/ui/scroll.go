package ui

import "fmt"

// Step returns how many lines an intent moves in a list with page visible lines. ok is false if the intent does not
// move by lines.
func Step(in Intent, page int) (n int, ok bool) {
	switch in {
	case Up:
		return -1, true
	case Down:
		return 1, true
	case PageUp:
		return -page, true
	case PageDown:
		return page, true
	case HalfUp:
		return -max(page/2, 1), true
	case HalfDown:
		return max(page/2, 1), true
	}
	return 0, false
}

// Direction returns 1 for Next and -1 for Previous.
func (in Intent) Direction() int {
	if in == Previous {
		return -1
	}
	return 1
}

// Seeks reports whether the intent is Next or Previous.
func (in Intent) Seeks() bool { return in == Next || in == Previous }

// SwitchesPane reports whether the intent moves the focus to another part of the screen.
func (in Intent) SwitchesPane() bool { return in == NextPane || in == PrevPane }

// MoveCursor returns where an intent moves the cursor in a list of n lines.
func MoveCursor(in Intent, cursor, page, n int) int {
	by, _ := Step(in, max(page, 1))
	switch in {
	case Top:
		by = -cursor
	case Bottom:
		by = n
	}
	return max(min(cursor+by, n-1), 0)
}

// Scroller is the position in a text that has no cursor.
type Scroller struct{ Top, total, visible int }

// Scroll applies an intent and reports whether it was one for scrolling.
func (s *Scroller) Scroll(in Intent) bool {
	s.Top = MoveCursor(in, s.Top, s.visible, s.total-s.visible+1)
	_, ok := Step(in, 1)
	return ok || in == Top || in == Bottom
}

// Position returns the first visible line as a prefix for the position text, or "" if all lines are visible.
func (s *Scroller) Position() string {
	if s.total <= s.visible {
		return ""
	}
	return fmt.Sprintf("line %d/%d  ", s.Top+1, s.total)
}

// Window returns the half-open range of total lines to show in the given height.
func (s *Scroller) Window(total, height int) (from, to int) {
	s.total, s.visible, s.Top = total, height, max(min(s.Top, total-height), 0)
	return s.Top, min(s.Top+height, total)
}
