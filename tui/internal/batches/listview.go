package batches

import (
	"context"
	"errors"
	"io"
	"maps"

	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/internal/logs/logseek"
	"kafsck/tui/internal/ui"
)

func (s *batchesScreen) View(w, h int, st *ui.Theme) string {
	if !s.loaded && s.scan == nil {
		return st.Loading(s.unread, "reading", w)
	}
	if s.scan == nil && len(s.frames) == 0 {
		return st.Dim.Render("The file is empty: no batch was written since this segment was created.")
	}
	if s.scan != nil && len(s.scan.hits) == 0 {
		return st.Dim.Render(ui.Cut(s.scan.emptyText(), w))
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
	text := "  " + ui.HumanBytes(s.size)
	if n := len(s.log.Segments); n > 1 {
		text += "  segment " + words.Comma(s.log.At+1) + " of " + words.Comma(n)
	}
	if c, ok := s.counted[s.log.File()]; ok {
		text += "  " + c.Text()
	}
	return text
}

// Position is how far into the file the cursor is, since rows are not counted.
func (s *batchesScreen) Position() string {
	marks := ""
	if n := len(s.marked); n > 0 {
		marks = words.Count(n, "mark", "marks") + "  "
	}
	if s.scan != nil {
		return marks + s.scan.position(s.Cursor)
	}
	f := s.selected()
	if f == nil {
		return marks
	}
	done := int64(100)
	if s.size > 0 && !(s.atEnd && s.Cursor == len(s.frames)-1) {
		done = min(f.Pos*100/s.size, 99)
	}
	if s.atStart && s.atEnd {
		return marks + words.Comma(s.Cursor+1) + "/" + words.Comma(len(s.frames))
	}
	return marks + ui.Itoa(done) + "% of " + ui.HumanBytes(s.size)
}

func (s *batchesScreen) CopyText(kind ui.CopyKind) (string, error) {
	if s.selected() == nil {
		return "", ui.ErrNothingToCopy
	}
	return s.Table.CopyText(kind)
}

// Save writes all batches of the segment, or all that a scan found: they are read again
// for it.
func (s *batchesScreen) Save(format string) (func(io.Writer) error, error) {
	l, path := s.log, s.path()
	var keep func(pos int64) bool
	switch {
	case len(s.marked) > 0:
		marked := maps.Clone(s.marked)
		keep = func(pos int64) bool { return marked[place{l.At, pos}] }
	case s.scan != nil && (!s.scan.done || s.scan.truncated):
		return nil, errors.New("the filter has not been applied to the whole segment yet")
	case s.scan != nil:
		hits, i := s.scan.hits, 0
		keep = func(pos int64) bool {
			for i < len(hits) && hits[i].pos < pos {
				i++
			}
			return i < len(hits) && hits[i].pos == pos
		}
	}
	return func(out io.Writer) error {
		var current *logseek.Frame
		var readErr error
		err := frameRows(l, path, 1, func(int) *logseek.Frame { return current }).Write(out, format, func(yield func(int) bool) {
			_, readErr = l.Scan(context.Background(), false, func(f *logseek.Frame) bool {
				current = f
				return keep != nil && !keep(f.Pos) || yield(0)
			})
		})
		return errors.Join(ui.CauseFirst(readErr), err)
	}, nil
}
