package files

import (
	"context"
	"slices"

	"kafsck/internal/visible"
	"kafsck/logdir"
	"kafsck/logdir/logseek"
	"kafsck/tui/batches"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// entriesScreen shows an index file or a producer snapshot as a table. Enter opens the batch that
// the selected entry points at.
type entriesScreen struct {
	*ui.List
	directory
	file *logdir.File
	at   int64 // the entry at this position is selected after loading; -1 for none
}

func (s *entriesScreen) Title() string { return s.file.Name }
func (s *entriesScreen) Command() string {
	return visible.Command("kafsck", "dump", s.w.Typed(s.file.Path))
}

func (s *entriesScreen) Bindings() []ui.Binding {
	return []ui.Binding{
		ui.Enter("batch", "the batch of this entry"),
		ui.Key("b", "bytes", "bytes of the file", func(ctl ui.Control) { ctl.Push(NewTextFile(s.w, s.file)) }),
	}
}

// segmentLog returns the .log file of the segment that the file belongs to, or nil.
func (s *entriesScreen) segmentLog() *logdir.File {
	for _, x := range s.part.Segments {
		if slices.Contains(filesOf(x), s.file) {
			return x.Log
		}
	}
	return nil
}

func (s *entriesScreen) Start() ui.Task {
	s.Wait("Reading")
	file, logSize := s.file, int64(-1)
	if log := s.segmentLog(); log != nil {
		logSize = log.Size
	}
	return ui.Then(func(ctx context.Context) (*entryList, error) {
		f, err := logseek.Open(ctx, file)
		if err != nil {
			return nil, err
		}
		defer f.Close()
		f.OnRead = ui.Progress(ctx, "reading", max(f.Size, 1), true)
		list, err := entryLayouts[file.Kind].read(f, f.Size, file.BaseOffset, logSize)
		return list, f.Wrap(err)
	}, s.show)
}

func (s *entriesScreen) show(list *entryList) ui.Task {
	c := ui.Content{Caption: s.file.Path + "  " + list.summary, Rows: entryLayouts[s.file.Kind].rows(list.entries), Empty: "There are no entries."}
	c.Notes.At(narrate.LevelWarning, "", list.warning)
	c.Open = func(row int, ctl ui.Control) {
		if log := s.segmentLog(); log == nil {
			ctl.Notify("this segment has no .log file")
		} else if list.entries[row].batch == noBatch {
			ctl.Notify("the snapshot has no offset for this producer")
		} else {
			ctl.Push(batches.NewBatch(s.w, s.logOf(log), list.entries[row].batch, nil))
		}
	}
	task := s.Show(c)
	if s.at >= 0 && list.entrySize > 0 {
		s.SelectRow(int(min(s.at/list.entrySize, int64(len(list.entries)-1))))
		s.at = -1
	}
	return task
}
