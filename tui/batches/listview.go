package batches

import (
	"cmp"
	"context"
	"errors"
	"io"
	"maps"

	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir/logseek"
	"kafsck/tui/ui"
)

func (s *batchesScreen) View(w, h int, st *ui.Theme) string {
	if s.Len() == 0 && s.scan != nil {
		return st.Dim.Render(ui.Cut(visible.Escape(s.scan.emptyText(s.unread)), w))
	} else if s.Len() == 0 {
		return st.Dim.Render("The file is empty: no batch was written since this segment was created.")
	}
	lines := []string{}
	if head := s.headline(); h >= 12 {
		lines = append(lines, st.Dim.Render(cutHead(visible.Escape(s.log.File().Path), visible.Escape(head), w)))
	}
	lines = append(lines, st.Unread(s.unread, w)...)
	return ui.Stack(lines, s.ViewTable(w, h-len(lines), st))
}

// cutHead fits a path and the following text into w cells.
func cutHead(path, text string, w int) string {
	if over := ui.Width(path) + ui.Width(text) - w; over > 0 && ui.Width(path)-over > 24 {
		path = ui.CutLeft(path, over+1)
	}
	return ui.Cut(path+text, w)
}

// headline returns the sizes that follow the path.
func (s *batchesScreen) headline() string {
	text := "  " + ui.HumanBytes(s.log.File().Size)
	if n := len(s.log.Segments); n > 1 {
		text += "  segment " + words.Comma(s.log.At+1) + " of " + words.Comma(n)
	}
	if c, ok := s.counted[s.log.File()]; ok {
		text += "  " + c.Text()
	}
	return text
}

// Position counts the rows if all are in memory. Otherwise it says how far into the file the cursor is.
func (s *batchesScreen) Position() string {
	text, f, size := ui.CountMarks(len(s.marked)), s.frames.Current(), max(s.log.File().Size, 1)
	row := words.If(f == nil, "none", words.Comma(s.Cursor+1)+"/"+words.Comma(s.Len()))
	switch {
	case s.scan != nil:
		return text + words.If(s.scan.faults, "z faults only  ", "") + row + s.scan.status(s.unread)
	case f == nil || s.frames.AtStart && s.frames.AtEnd:
		return text + row
	case s.frames.AtEnd && s.Cursor == s.Len()-1:
		return text + "100% of " + ui.HumanBytes(size)
	}
	return text + ui.Itoa(min(f.Pos*100/size, 99)) + "% of " + ui.HumanBytes(size)
}

// Save rereads and writes the marked batches, or else all batches of the segment that pass the filter.
func (s *batchesScreen) Save(format string) (func(io.Writer) error, error) {
	l, keep := s.log, cmp.Or(s.scan, &scan{}).matcher(s.log)
	if marked := maps.Clone(s.marked); len(marked) > 0 {
		keep = func(f *logseek.Frame) bool { return marked[place{l.At, f.Pos}] }
	}
	return func(out io.Writer) error {
		current := make([]logseek.Frame, 1)
		var readErr error
		err := frameRows(l, "", current).Write(out, format, func(yield func(int) bool) {
			_, readErr = l.Scan(context.Background(), false, func(f *logseek.Frame) bool {
				current[0] = *f
				return !keep(f) || yield(0)
			})
		})
		return errors.Join(ui.CauseFirst(readErr), err)
	}, nil
}
