package files

import (
	"context"

	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/visible"
	"kafsck/internal/logs/logseek"
	"kafsck/logdir"
	"kafsck/tui/internal/batches"
	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
)

// entriesScreen shows an index file or a producer snapshot as a table. Enter opens the batch that
// the selected entry points at.
type entriesScreen struct {
	*ui.Table
	w    *state.Session
	p    *incident.Partition
	c    *incident.Copy
	part *logdir.Partition
	file *logdir.File
	at   int64 // the entry at this position is selected after loading; -1 for none

	content *entryList // nil until the file has been read
	unread  error
}

func newEntries(w *state.Session, p *incident.Partition, c *incident.Copy, part *logdir.Partition, f *logdir.File, position int64) *entriesScreen {
	return &entriesScreen{w: w, p: p, c: c, part: part, file: f, at: position, Table: ui.NewTable(entryLayouts[f.Kind].rows(nil), 0)}
}

func (s *entriesScreen) Title() string { return s.file.Name }
func (s *entriesScreen) Command() string {
	return visible.Command("kafsck", "dump", s.w.Typed(s.file.Path))
}

func (s *entriesScreen) Bindings() []ui.Binding {
	return []ui.Binding{{Keys: []string{"b"}, Intent: "bytes", Help: "bytes of the file", Hint: "bytes"}}
}

// segmentLog returns the .log file of the segment that the file belongs to, or nil.
func (s *entriesScreen) segmentLog() *logdir.File {
	for _, x := range s.part.Segments {
		for _, f := range filesOf(x) {
			if f == s.file {
				return x.Log
			}
		}
	}
	return nil
}

func (s *entriesScreen) Start() ui.Task {
	file, log := s.file, s.segmentLog()
	return func(ctx context.Context) any {
		f, err := logseek.Open(ctx, file)
		if err != nil {
			return err
		}
		defer f.Close()
		f.OnRead = ui.Progress(ctx, "reading", max(f.Size, 1), true)
		logSize := int64(-1)
		if log != nil {
			logSize = log.Size
		}
		list, err := entryLayouts[file.Kind].read(f, f.Size, file.BaseOffset, logSize)
		return ui.Result(list, f.Wrap(err))
	}
}

func (s *entriesScreen) Deliver(v any, ctl ui.Control) ui.Task {
	s.unread, _ = v.(error)
	r, ok := v.(*entryList)
	if !ok {
		return nil
	}
	s.content = r
	w := s.SetRows(entryLayouts[s.file.Kind].rows(r.entries))
	if s.at >= 0 && r.entrySize > 0 {
		s.SelectRow(int(min(s.at/r.entrySize, int64(len(r.entries)-1))))
		s.at = -1
	}
	return w
}

func (s *entriesScreen) Handle(in ui.Intent, ctl ui.Control) ui.Task {
	r := s.Row()
	switch in {
	case "bytes":
		ctl.Push(NewTextFile(s.w, s.file))
		return nil
	case ui.Open:
		if r < 0 {
			return nil
		}
		log := s.segmentLog()
		if log == nil {
			ctl.Notify("this segment has no .log file")
			return nil
		}
		l := batches.LogOfFile(s.p, s.c, s.part, log)
		if l == nil {
			return nil
		}
		t := s.content.entries[r].batch
		if t == noBatch {
			ctl.Notify("the snapshot has no offset for this producer")
			return nil
		}
		ctl.Push(batches.NewBatch(s.w, l, t, nil))
		return nil
	}
	return s.Table.Handle(in, ctl)
}

func (s *entriesScreen) View(w, h int, st *ui.Theme) string {
	if s.content == nil {
		return st.Loading(s.unread, "reading", w)
	}
	lines := append([]string{st.Dim.Render(ui.Cut(visible.Escape(s.file.Path+"  "+s.content.summary), w))}, st.Unread(s.unread, w)...)
	lines = append(lines, st.Flagged(narrate.LevelWarning, s.content.warning, w)...)
	if s.Rows.Count == 0 {
		return ui.Stack(lines, st.Dim.Render("There are no entries."))
	}
	return ui.Stack(lines, s.ViewTable(w, h-len(lines), st))
}

func (s *entriesScreen) Hints() []ui.KeyHint { return []ui.KeyHint{{Key: "enter", Text: "batch"}} }
