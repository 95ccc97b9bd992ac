package ui

import "slices"

// Viewport is a cursor in a list, and the part of the list that is on the screen.
type Viewport struct {
	Cursor, First int
	Height        int // as of the last draw
}

// Select moves the cursor in a list of n lines, and scrolls just enough to show it.
func (v *Viewport) Select(i, n int) {
	height := max(v.Height, 1)
	v.Cursor = max(min(i, n-1), 0)
	v.First = max(min(v.First, v.Cursor, n-height), v.Cursor-height+1, 0)
}

// Window is the part of a long list that is in memory. Its screen reads more when the cursor nears an end, so that
// a log of any size opens after a few small reads.
type Window[T any] struct {
	Items []T
	// AtStart and AtEnd say whether Items has the first and the last item of the list.
	AtStart, AtEnd bool
	// Reading is set by the screen while a read is under way. It stays set after a failure, which is not retried.
	Reading bool

	view    *Viewport
	limit   int
	pending int // the part of a move that waits for more items
}

// NewWindow returns a window that keeps about limit items around the cursor of a viewport.
func NewWindow[T any](view *Viewport, limit int) Window[T] {
	return Window[T]{view: view, limit: limit}
}

// Current returns the item under the cursor, or nil.
func (w *Window[T]) Current() *T {
	if w.view.Cursor < len(w.Items) {
		return &w.Items[w.view.Cursor]
	}
	return nil
}

// Reset replaces the items, and puts the cursor a third of the way down the screen.
func (w *Window[T]) Reset(items []T, atStart, atEnd bool, cursor int) {
	w.Items, w.AtStart, w.AtEnd, w.Reading, w.pending = items, atStart, atEnd, false, 0
	w.view.First = cursor - w.view.Height/3
	w.view.Select(cursor, len(items))
}

// MoveBy moves the cursor. Any part of the move beyond the loaded items is completed after the next Extend.
func (w *Window[T]) MoveBy(n int) {
	if n*w.pending < 0 {
		w.pending = 0
	}
	want := w.view.Cursor + w.pending + n
	w.view.Select(want, len(w.Items))
	if w.pending = want - w.view.Cursor; w.pending > 0 && w.AtEnd || w.pending < 0 && w.AtStart {
		w.pending = 0
	}
}

// Lacks reports, for each direction, whether the cursor is within margin items of the window's end and the list has
// more items there.
func (w *Window[T]) Lacks(margin int) (before, after bool) {
	if w.Reading || len(w.Items) == 0 {
		return false, false
	}
	return !w.AtStart && w.view.Cursor < margin, !w.AtEnd && w.view.Cursor+margin >= len(w.Items)
}

// Extend adds items before or after the others, and drops those that are far from the cursor. last means that the
// list ends with them. It never changes the old slice, which a task may be reading.
func (w *Window[T]) Extend(more []T, before, last bool) {
	v, dropped := w.view, 0
	if before {
		w.Items, w.AtStart, dropped = slices.Concat(more, w.Items), last, -len(more)
		if keep := max(w.limit, len(more)+v.Cursor+w.limit/4); len(w.Items) > keep {
			w.Items, w.AtEnd = slices.Clone(w.Items[:keep]), false
		}
	} else {
		w.Items, w.AtEnd = slices.Concat(w.Items, more), last
		if n := min(len(w.Items)-w.limit, v.Cursor-w.limit/4); n > 0 {
			w.Items, w.AtStart, dropped = slices.Clone(w.Items[n:]), false, n
		}
	}
	v.Cursor, v.First, w.Reading = v.Cursor-dropped, v.First-dropped, false
	w.MoveBy(0)
}
