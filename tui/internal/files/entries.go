package files

import (
	"context"
	"fmt"
	"iter"
	"strings"

	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/internal/logs/logseek"
	"kafsck/logdir"
	"kafsck/segment"
	"kafsck/tui/internal/batches"
	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
)

// entriesScreen is an index file or a producer snapshot as a table. Enter goes to the
// batch that an entry points at.
type entriesScreen struct {
	*ui.Table
	w    *state.Session
	p    *incident.Partition
	c    *incident.Copy
	part *logdir.Partition
	file *logdir.File
	at   int64 // byte to begin at, -1 none

	content *entryList // nil until read
	unread  error
}

// maxEntries bounds the entries in memory. The screen says when it is reached.
const maxEntries = 1_000_000

func newEntries(w *state.Session, p *incident.Partition, c *incident.Copy, part *logdir.Partition, f *logdir.File, position int64) *entriesScreen {
	return &entriesScreen{w: w, p: p, c: c, part: part, file: f, at: position, Table: ui.NewTable(entryRows(f.Kind, nil), 0)}
}

func entryRows(kind logdir.Kind, list []entryLine) *ui.Rows {
	names := map[logdir.Kind][]string{
		logdir.KindIndex:            {"entry", "offset", "position", "what"},
		logdir.KindTimeIndex:        {"entry", "offset", "time", "what"},
		logdir.KindTxnIndex:         {"entry", "producer", "first", "last", "stable", "what"},
		logdir.KindProducerSnapshot: {"producer", "epoch", "first", "last", "sequence", "time", "coordinator", "open from"},
	}[kind]
	r := &ui.Rows{Count: len(list), Severity: func(i int) narrate.Level {
		flaw := list[i].flaw
		return max(narrate.LevelWarning.When(flaw != 0), narrate.LevelDamage.When(flaw == flawNegative || flaw == flawVersion))
	}}
	for k, name := range names {
		number := func(i int) int64 { return list[i].n[k] }
		c := ui.NumberColumn(name, func(n int64) string { return words.If(n == -1, "-", ui.Itoa(n)) }, number)
		switch name {
		case "time":
			c = ui.TimeColumn(name, ui.Timestamp, number)
		case "what":
			c = ui.TextColumn(name, 80, func(i int) string { return flawText[list[i].flaw] }).Growing()
		}
		r.Columns = append(r.Columns, c)
	}
	return r
}

// entryLine is one entry: its numbers in the order of the columns, -1 none.
type entryLine struct {
	n    [8]int64
	flaw uint8
}

// What is odd about an entry.
const (
	flawOrder uint8 = 1 + iota
	flawZero
	flawNegative
	flawVersion
	flawBeyond
)

var flawText = [...]string{
	"",
	"out of order: not above the entry before it",
	"zero bytes, followed by other entries",
	"a value below 0, which no broker writes",
	"a version that Kafka refuses, with all that follows",
	"points beyond the end of the .log",
}

// entryList is what was read of a file.
type entryList struct {
	list      []entryLine
	entrySize int64 // 0 for a snapshot
	head      string
	bad       string
}

func (s *entriesScreen) Title() string { return s.file.Name }
func (s *entriesScreen) Command() string {
	return visible.Command("kafsck", "dump", s.w.Typed(s.file.Path))
}

func (s *entriesScreen) Bindings() []ui.Binding {
	return []ui.Binding{{Keys: []string{"b"}, Intent: "bytes", Help: "bytes of the file", Hint: "bytes"}}
}

// logBeside is the .log of the same base offset.
func (s *entriesScreen) logBeside() *logdir.File {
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
	file, log := s.file, s.logBeside()
	return func(ctx context.Context) any {
		f, err := logseek.Open(ctx, file)
		if err != nil {
			return err
		}
		defer f.Close()
		f.OnRead = ui.Progress(ctx, "reading", max(f.Size, 1), true)
		out := &entryList{}
		if file.Kind == logdir.KindProducerSnapshot {
			err = out.producers(f, file)
		} else {
			err = out.index(f, file, log)
		}
		return ui.Result(out, f.Wrap(err))
	}
}

// index reads an index file.
func (out *entryList) index(f *logseek.File, file, log *logdir.File) (err error) {
	var shape segment.IndexShape
	switch base := max(file.BaseOffset, 0); file.Kind {
	case logdir.KindIndex:
		if shape, err = segment.ShapeOfIndex(f, f.Size); err == nil {
			err = collect(out, segment.IndexEntrySize, segment.ScanIndex(f, f.Size, base), func(e segment.OffsetEntry, before *entryLine) entryLine {
				return offsetLine(e, before, log)
			})
		}
	case logdir.KindTimeIndex:
		if shape, err = segment.ShapeOfTimeIndex(f, f.Size); err == nil {
			err = collect(out, segment.TimeEntrySize, segment.ScanTimeIndex(f, f.Size, base), timeLine)
		}
	default:
		shape.Entries, shape.Remainder = f.Size/segment.TxnEntrySize, f.Size%segment.TxnEntrySize
		err = collect(out, segment.TxnEntrySize, segment.ScanTxnIndex(f, f.Size), txnLine)
	}
	out.head = words.Count(shape.Entries, "entry", "entries")
	if shape.ZeroEntries > 0 {
		out.head += ", and " + words.Count(shape.ZeroEntries, "unused entry", "unused entries") + " of zero bytes: preallocated"
	}
	if shape.Remainder > 0 {
		out.bad = words.Count(shape.Remainder, "byte", "bytes") + " at the end are an incomplete entry; Kafka ignores them"
	}
	if shape.Entries > maxEntries {
		out.bad = strings.TrimPrefix(out.bad+"; only the first "+words.Comma(maxEntries)+" entries of "+words.Comma(shape.Entries)+" are listed (x prints all)", "; ")
	}
	return err
}

// collect converts up to maxEntries entries. line also gets the last line that was not all zeros.
func collect[E any](out *entryList, entrySize int64, entries iter.Seq2[E, error], line func(E, *entryLine) entryLine) error {
	out.entrySize = entrySize
	before := entryLine{n: [8]int64{-1, -1, -1}}
	for e, err := range entries {
		if err != nil || len(out.list) == maxEntries {
			return err
		}
		l := line(e, &before)
		if out.list = append(out.list, l); l.flaw != flawZero {
			before = l
		}
	}
	return nil
}

func offsetLine(e segment.OffsetEntry, before *entryLine, log *logdir.File) entryLine {
	l := entryLine{n: [8]int64{e.Number, e.Offset, e.Position}}
	switch {
	case e.Relative < 0 || e.RawPosition < 0:
		l.flaw = flawNegative
	case e.Relative == 0 && e.RawPosition == 0 && e.Number > 0:
		l.flaw = flawZero
	case e.Offset <= before.n[1] || e.Position <= before.n[2]:
		l.flaw = flawOrder
	case log != nil && e.Position >= log.Size:
		l.flaw = flawBeyond
	}
	return l
}

func timeLine(e segment.TimeEntry, before *entryLine) entryLine {
	l := entryLine{n: [8]int64{e.Number, e.Offset, e.Timestamp}}
	switch {
	case e.Timestamp < 0 || e.Relative < 0:
		l.flaw = flawNegative
	case e.Timestamp == 0 && e.Relative == 0 && e.Number > 0:
		l.flaw = flawZero
	case e.Offset < before.n[1] || e.Timestamp <= before.n[2]:
		l.flaw = flawOrder
	}
	return l
}

func txnLine(e segment.AbortedTxn, _ *entryLine) entryLine {
	l := entryLine{n: [8]int64{e.Number, e.ProducerID, e.FirstOffset, e.LastOffset, e.LastStableOffset}}
	if e.Refused() {
		l.flaw = flawVersion
	}
	return l
}

// producers reads a .snapshot.
func (out *entryList) producers(f *logseek.File, file *logdir.File) error {
	snap, err := segment.ReadSnapshot(f, f.Size)
	if err != nil {
		return err
	}
	out.head = fmt.Sprintf("version %d, %s", snap.Version, words.Count(snap.Count, "producer", "producers"))
	if file.BaseOffset >= 0 {
		out.head += ", as known at offset " + ui.Itoa(file.BaseOffset)
	}
	if p := snap.Problem; p != nil {
		out.bad = p.Error()
		if !p.Limit() {
			out.bad += ": Kafka deletes the file, takes an older one, and reads the log from there on"
		}
	}
	for i := range snap.Producers {
		if len(out.list) == maxEntries {
			out.bad = strings.TrimPrefix(out.bad+"; only the first "+words.Comma(maxEntries)+" producers are listed (x prints all)", "; ")
			break
		}
		e := &snap.Producers[i]
		l := entryLine{n: [8]int64{e.ProducerID, int64(e.ProducerEpoch), -1, -1, int64(e.LastSequence), e.Timestamp, int64(e.CoordinatorEpoch), e.CurrentTxnFirstOffset}}
		if e.HasBatch() {
			l.n[2], l.n[3] = e.FirstOffset(), e.LastOffset
		}
		out.list = append(out.list, l)
	}
	return nil
}

func (s *entriesScreen) Deliver(v any, ctl ui.Control) ui.Task {
	s.unread, _ = v.(error)
	r, ok := v.(*entryList)
	if !ok {
		return nil
	}
	s.content = r
	w := s.SetRows(entryRows(s.file.Kind, r.list))
	if s.at >= 0 && r.entrySize > 0 {
		s.SelectRow(int(min(s.at/r.entrySize, int64(len(r.list)-1))))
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
		log := s.logBeside()
		if log == nil {
			ctl.Notify("there is no .log beside this file")
			return nil
		}
		l := batches.LogOfFile(s.p, s.c, s.part, log)
		if l == nil {
			return nil
		}
		n := s.content.list[r].n
		t := logseek.Offset.At(n[1])
		switch s.file.Kind {
		case logdir.KindIndex:
			t = logseek.Position.At(max(n[2], 0))
		case logdir.KindTxnIndex:
			t = logseek.Offset.At(n[2])
		case logdir.KindProducerSnapshot:
			if t = logseek.Offset.At(n[3]); n[3] < 0 {
				if n[7] < 0 {
					ctl.Notify("the snapshot has no offset for this producer")
					return nil
				}
				t.N = n[7]
			}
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
	lines := append([]string{st.Dim.Render(ui.Cut(visible.Escape(s.file.Path+"  "+s.content.head), w))}, st.Unread(s.unread, w)...)
	lines = append(lines, st.Flagged(narrate.LevelWarning, s.content.bad, w)...)
	if s.Rows.Count == 0 {
		return ui.Stack(lines, st.Dim.Render("There are no entries."))
	}
	return ui.Stack(lines, s.ViewTable(w, h-len(lines), st))
}

func (s *entriesScreen) Hints() []ui.KeyHint { return []ui.KeyHint{{Key: "enter", Text: "batch"}} }
