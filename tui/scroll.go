package tui

// step is how many lines an intent moves in a list of which page lines are visible; ok false:
// it does not move by lines.
func step(in intent, page int) (n int, ok bool) {
	switch in {
	case up:
		return -1, true
	case down:
		return 1, true
	case pageUp:
		return -page, true
	case pageDown:
		return page, true
	case halfUp:
		return -max(page/2, 1), true
	case halfDown:
		return max(page/2, 1), true
	}
	return 0, false
}

// moveCursor returns where an intent moves the cursor in a list of n lines.
func moveCursor(in intent, cursor, page, n int) int {
	by, _ := step(in, max(page, 1))
	switch in {
	case top:
		by = -cursor
	case bottom:
		by = n
	}
	return max(min(cursor+by, n-1), 0)
}

// keepVisible scrolls a list of n lines just enough to show the cursor, and returns its first line.
func keepVisible(first, cursor, height, n int) int {
	height = max(height, 1)
	return max(min(first, cursor, n-height), cursor-height+1, 0)
}

// scroller is the position in a text that has no cursor.
type scroller struct{ top, total, visible int }

// scroll applies an intent and reports whether it was one for scrolling.
func (s *scroller) scroll(in intent) bool {
	s.top = moveCursor(in, s.top, s.visible, s.total-s.visible+1)
	_, ok := step(in, 1)
	return ok || in == top || in == bottom
}

// window returns the half-open range of total lines to show in the given height.
func (s *scroller) window(total, height int) (from, to int) {
	s.total, s.visible, s.top = total, height, max(min(s.top, total-height), 0)
	return s.top, min(s.top+height, total)
}
